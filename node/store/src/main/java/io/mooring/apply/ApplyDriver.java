package io.mooring.apply;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.WriteBatch;
import io.mooring.apply.largedelete.LargeDeleteDriver;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.Machine;
import io.mooring.machine.Membership;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.DeleteTarget;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.AppliedListener;
import io.mooring.raft.Applier;
import io.mooring.raft.CommandEntry;
import io.mooring.raft.Committed;
import io.mooring.raft.core.Entry;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries to the machine and the engine. It takes whatever has arrived, commits
 * it as one engine batch (up to a size limit), and then publishes the result in this order:
 *
 * <ol>
 *   <li>the engine shows the batch to new snapshots;
 *   <li>the view is published, so that each of its readers can open such a snapshot;
 *   <li>the watch hubs get the events;
 *   <li>the raft loop gets the applied index, which releases the reads that wait for it;
 *   <li>lease expiry and the metrics get the changes of leases;
 *   <li>callers get their outcomes, so that their next request sees what they wrote.
 * </ol>
 *
 * <p>Runs on the apply loop, whose tasks may block: a commit waits while the engine's write-behind
 * buffer is full, and this slows down the whole system as intended. Any exception here stops the
 * member, and no command of the batch is acknowledged. The delete of very many keys would take
 * seconds, and is left to a {@link LargeDeleteDriver}.
 */
public final class ApplyDriver implements Applier {

  private static final Logger LOG = LoggerFactory.getLogger(ApplyDriver.class);

  /** Maximum number of entries in one engine commit; larger ones would delay their replies. */
  static final int MAX_COMMIT_ENTRIES = 4_096;

  /**
   * Bytes of changes after which a batch is committed, about a millisecond of work. Its callers can
   * then send their next writes, and the log can sync them, while this thread applies the rest.
   */
  static final long MAX_COMMIT_CHANGE_BYTES = 192 << 10;

  /** Bytes of entries and replies after which a batch is committed. */
  static final long MAX_COMMIT_BYTES = 8L << 20;

  /**
   * Queued batches. The raft core limits the bytes that are committed but not applied, and reaches
   * that limit long before this one.
   */
  private static final int MAILBOX_CAPACITY = 1 << 20;

  /**
   * Pause between two slices of the engine's maintenance, so that it takes only a share of the
   * thread.
   */
  private static final long MAINTAIN_PAUSE_NS = 10_000_000;

  /** Interval between attempts to remove compacted history that a reader has held back. */
  private static final long RECLAIM_RETRY_NS = 100_000_000;

  /** How long a deferred read of a reply may hold back the physical removal of old revisions. */
  private static final long DEFERRED_PIN_NS = 30_000_000_000L;

  /**
   * The limits of a driver, and the threads that work for it.
   *
   * @param slowNs duration above which a command is logged and counted as slow; most such commands
   *     delete very many keys
   * @param previousMemory counts the previous values that a batch collects for watchers
   * @param prefetchThreads see {@link Prefetcher}
   */
  public record Settings(
      long slowNs,
      MemoryAccount previousMemory,
      Executor prefetchThreads,
      LargeDeleteDriver.Config largeDeletes) {}

  /** A membership change that the open batch has applied. */
  private record ConfigurationChange(long index, boolean accepted, Membership now) {}

  private final Loop loop;

  /** Replaced by a snapshot from another member, and by a preview during a large delete. */
  private MvccEngine engine;

  private Machine machine;
  private final PinRegistry pins;
  private final AppliedListener listener;
  private final FatalHandler fatal;
  private final Mailbox<Committed> mailbox;
  private final List<EventSink> eventSinks = new CopyOnWriteArrayList<>();
  private final List<LeaseSink> leaseSinks = new CopyOnWriteArrayList<>();

  private final EffectsRecorder effects;
  private final ReplyBatch replies = new ReplyBatch();
  private final ApplyMeter meter = new ApplyMeter();
  private final List<ConfigurationChange> configurationChanges = new ArrayList<>();
  private final CompactionWaiters compactionWaiters = new CompactionWaiters();
  private final LargeDeleteDriver largeDeletes;
  private final Prefetcher prefetcher;
  private final long slowNs;

  private @Nullable WriteBatch batch;
  private int batchEntries;
  private long batchBytes;
  private boolean maintaining;
  private Loop.Timer reclaimRetry = () -> {};
  private boolean stopped;

  private volatile View view;

  /**
   * Restores the machine from an engine. Nothing runs before {@link #start}.
   *
   * @param loop the apply loop; from now on only this loop may write to the engine
   * @param pins the engine's pins, for replies that are read after the command
   */
  public ApplyDriver(
      Settings settings,
      Loop loop,
      MvccEngine engine,
      PinRegistry pins,
      AppliedListener listener,
      FatalHandler fatal) {
    this.loop = loop;
    this.engine = engine;
    this.pins = pins;
    this.listener = listener;
    this.fatal = fatal;
    slowNs = settings.slowNs();
    effects = new EffectsRecorder(settings.previousMemory());
    prefetcher = new Prefetcher(settings.prefetchThreads());
    largeDeletes =
        new LargeDeleteDriver(settings.largeDeletes(), loop, new LargeDeleteWriter(), fatal);
    machine = Machine.restore(engine);
    view = machine.view(engine);
    mailbox = new Mailbox<>(loop, MAILBOX_CAPACITY, this::receive);
  }

  /**
   * Starts the engine's maintenance, for example a compaction that a crash interrupted. Any thread.
   */
  public void start() {
    loop.execute(() -> guarded(this::scheduleMaintenance));
  }

  /** Returns the newest view. Any thread. */
  public View view() {
    return view;
  }

  /** Returns the pins of the engine, which stay the same when the engine is replaced. */
  public PinRegistry pins() {
    return pins;
  }

  /** See {@link LargeDeleteDriver#deleteLoop}. */
  public Loop deleteLoop() {
    return largeDeletes.deleteLoop();
  }

  /** Returns counts and times of commands and commits. Any thread. */
  public ApplyMeter meter() {
    return meter;
  }

  /**
   * Adds a receiver of events. It gets every batch from now on; the first one begins after its
   * {@code fromRevision}. Any thread.
   */
  public void addEventSink(EventSink sink) {
    eventSinks.add(sink);
  }

  /**
   * Adds a receiver of lease changes. Existing leases are not repeated to it; it reads them from a
   * view. Any thread.
   */
  public void addLeaseSink(LeaseSink sink) {
    leaseSinks.add(sink);
  }

  /**
   * Sets the receiver of new tokens. Tokens from before this call, such as those of a replay, are
   * unknown to this member, and their users must log in again. Any thread.
   */
  public void sendTokensTo(TokenSink sink) {
    effects.sendTokensTo(sink);
  }

  @Override
  public void apply(Committed committed) {
    Check.that(mailbox.offer(committed), "too many committed entries are queued (R28)");
  }

  /** Called when the engine has physically removed everything below a revision. Any thread. */
  public void reclaimed(long revision) {
    loop.execute(
        () ->
            guarded(
                () -> {
                  // Maintenance first, because it updates the engine's size. While that size says
                  // that the store is full there are no writes, and without writes nothing else
                  // would update it.
                  if (engine.maintain()) {
                    scheduleMaintenance();
                  }
                  release(revision);
                }));
  }

  /**
   * Called when the engine has written buffered data to disk. Maintenance then frees the buffers,
   * even if no further commit follows. Any thread.
   */
  public void wrote() {
    loop.execute(() -> guarded(this::scheduleMaintenance));
  }

  /**
   * Takes a snapshot of the newest view, or of a later one if that is a preview. Any thread.
   *
   * @param caller the loop on which the future completes
   * @return the snapshot, to be closed by the caller; fails if the engine cannot open one now
   */
  public Future<ViewSnapshot> freeze(Loop caller) {
    Reply<ViewSnapshot> reply = Reply.on(caller);
    loop.execute(() -> guarded(() -> freeze(reply)));
    return reply.promise().future();
  }

  private void freeze(Reply<ViewSnapshot> reply) {
    if (largeDeletes.isRunning()) {
      largeDeletes.holdRead(() -> freeze(reply));
      return;
    }
    try {
      Snapshot snapshot = engine.snapshot();
      Check.that(
          snapshot.state().appliedIndex() == view.appliedIndex(), "engine and view differ (M11)");
      replies.succeed(reply, new ViewSnapshot(view, snapshot));
    } catch (EngineException e) {
      replies.fail(reply, e);
    }
    replies.flush();
  }

  /**
   * Continues with another engine, into which a snapshot from another member was loaded durably.
   * That snapshot covers all entries that have arrived. Any thread.
   *
   * <p>Watch hubs notice that revisions are missing, and read them from the new engine's history; a
   * watcher whose position is below the compact revision is cancelled as compacted. Lease deadlines
   * need no update: only a leader keeps them, and a member that becomes leader loads all leases.
   *
   * @param caller the loop on which the future completes
   * @param next belongs to the apply loop from now on; the caller closes the old engine
   * @return the view that has been published
   */
  public Future<View> replaceEngine(Loop caller, MvccEngine next) {
    Reply<View> reply = Reply.on(caller);
    onRealEngine(
        () -> {
          Check.that(batch == null, "the engine was replaced during a batch (R24)");
          Machine restored = Machine.restore(next);
          Check.that(
              restored.appliedIndex() > machine.appliedIndex(),
              "the installed snapshot is not newer (R24)",
              restored.appliedIndex());
          machine = restored;
          engine = next;
          publish(null);
          release(engine.reclaimedRevision());
          scheduleMaintenance();
          replies.succeed(reply, view);
          replies.flush();
        });
    return reply.promise().future();
  }

  /**
   * Continues with a copy of the engine. No entry is applied while it is completed. Any thread.
   *
   * @param caller the loop on which the future completes
   * @param copier runs on the apply loop, and returns the copy, or the same engine to go on with
   *     that. An exception stops the member
   * @return the view that has been published
   */
  public Future<View> copyEngine(Loop caller, UnaryOperator<MvccEngine> copier) {
    Reply<View> reply = Reply.on(caller);
    onRealEngine(
        () -> {
          Check.that(batch == null, "the engine was copied during a batch (R24)");
          engine = copier.apply(engine);
          Check.that(
              engine.state().appliedIndex() == machine.appliedIndex()
                  && engine.state().revision() == machine.revision(),
              "a copy of the engine and the machine differ (M11)");
          publish(null);
          release(engine.reclaimedRevision());
          scheduleMaintenance();
          replies.succeed(reply, view);
          replies.flush();
        });
    return reply.promise().future();
  }

  /**
   * Applies all entries that have arrived, then closes the engine, which saves what it can in a
   * short time. Later entries are not applied.
   *
   * @param caller the loop on which the future completes
   * @return the applied index that is durable in the engine; the log has the entries after it
   */
  public Future<Long> stop(Loop caller) {
    Reply<Long> reply = Reply.on(caller);
    onRealEngine(
        () -> {
          stopped = true;
          compactionWaiters.failAll(EtcdError.STOPPED);
          replies.flush();
          engine.close();
          replies.succeed(reply, engine.durableIndex());
          replies.flush();
        });
    return reply.promise().future();
  }

  /** Runs a step after all entries that have arrived are in the real engine. Any thread. */
  private void onRealEngine(Runnable step) {
    loop.execute(() -> guarded(() -> runOrHold(step)));
  }

  private void runOrHold(Runnable step) {
    if (largeDeletes.isRunning()) {
      largeDeletes.hold(() -> runOrHold(step));
    } else {
      step.run();
    }
  }

  private void receive(List<Committed> turn) {
    guarded(
        () -> {
          prefetcher.beginTurn(turn, engine, anySinkWantsPrevious());
          for (Committed committed : turn) {
            applyAll(committed);
          }
          prefetcher.endTurn();
          commit();
        });
  }

  private void applyAll(Committed committed) {
    List<Entry> entries = committed.entries();
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      Reply<Outcome> reply = committed.replies().get(i);
      if (entry.index() <= machine.appliedIndex()) {
        // The log begins before the engine's applied index, so a replay at start repeats entries.
        Check.that(reply == null, "an entry with a caller was applied twice (R26)", entry.index());
        continue;
      }
      if (!tryApply(entry, reply)) {
        Committed rest = committed.from(i);
        largeDeletes.hold(() -> receive(List.of(rest)));
        return;
      }
      if (batchEntries >= MAX_COMMIT_ENTRIES
          || effects.changeBytes() >= MAX_COMMIT_CHANGE_BYTES
          || batchBytes >= MAX_COMMIT_BYTES) {
        commit();
      }
    }
  }

  /** Applies an entry, unless it must wait for the end of a large delete. */
  private boolean tryApply(Entry entry, @Nullable Reply<Outcome> reply) {
    if (!largeDeletes.acceptsEntries()) {
      return false;
    }
    byte[] data = CommandEntry.command(entry);
    Command command = data == null ? null : CommandCodec.decode(data);
    if (command != null) {
      List<DeleteTarget> targets = largeDeletes.targetsOf(command, machine, batch());
      if (!targets.isEmpty()) {
        if (!largeDeletes.acceptsLarge()) {
          return false;
        }
        commit();
        largeDeletes.apply(entry, command, reply, targets, machine, engine);
        return true;
      }
    }
    apply(entry, command, reply);
    largeDeletes.applied(entry);
    return true;
  }

  private void apply(Entry entry, @Nullable Command command, @Nullable Reply<Outcome> reply) {
    batchEntries++;
    batchBytes += entry.data().length;
    WriteBatch open = batch();
    if (command == null) {
      Check.that(reply == null, "an entry without a command has a caller", entry.index());
      machine.skip(entry.index(), entry.term());
      recordConfiguration(entry, true);
    } else {
      answer(command, execute(open, entry, command, reply), reply);
    }
  }

  private Outcome execute(
      WriteBatch open, Entry entry, Command command, @Nullable Reply<Outcome> reply) {
    InlineReadBudget budget = InlineReadBudget.of(reply != null);
    long beganNs = loop.nowNs();
    Outcome outcome = machine.apply(open, entry.index(), entry.term(), command, effects, budget);
    long tookNs = loop.nowNs() - beganNs;
    batchBytes += budget.spentBytes();
    meter.applied(command.getBodyCase(), outcome.refusal() == null, tookNs);
    if (tookNs > slowNs) {
      meter.appliedSlowly();
      // Later commands waited for this one; the log shows the reason.
      LOG.warn(
          "applying entry {}, a {} of {} bytes, took {} ms",
          entry.index(),
          command.getBodyCase(),
          entry.data().length,
          TimeUnit.NANOSECONDS.toMillis(tookNs));
    }
    recordConfiguration(entry, outcome.refusal() == null);
    return outcome;
  }

  private void answer(Command command, Outcome outcome, @Nullable Reply<Outcome> reply) {
    if (reply == null) {
      return;
    }
    if (command.hasCompaction() && command.getCompaction().getPhysical()) {
      replyWhenReclaimed(command.getCompaction().getRevision(), reply, outcome);
    } else {
      replies.succeed(reply, pinned(outcome, engine));
    }
  }

  /**
   * Pins the revisions of a deferred read, if the outcome has one. The engine has no later command
   * yet, so no compaction can have removed them.
   */
  private Outcome pinned(Outcome outcome, MvccEngine in) {
    DeferredReads reads = outcome.deferred();
    if (reads == null) {
      return outcome;
    }
    PinRegistry.Pin pin =
        pins.tryPin(in, reads.lowestRevision(), "deferred reply", loop.nowNs() + DEFERRED_PIN_NS);
    return outcome.pinned(Check.present(pin, "the revision of a deferred read is gone"));
  }

  private void recordConfiguration(Entry entry, boolean accepted) {
    if (entry.kind() == Entry.Kind.CONFIG) {
      configurationChanges.add(
          new ConfigurationChange(entry.index(), accepted, machine.membership()));
    }
  }

  /**
   * Replies to a compaction when the engine has removed everything below its revision. As in etcd,
   * this includes a compaction of a revision that is already compacted.
   */
  private void replyWhenReclaimed(long revision, Reply<Outcome> reply, Outcome outcome) {
    boolean waits = outcome.refusal() == null || outcome.refusal() == EtcdError.COMPACTED;
    // The store begins at revision 1, so there is nothing below it.
    if (waits && revision > 1) {
      compactionWaiters.add(revision, reply, outcome);
    } else {
      replies.succeed(reply, outcome);
    }
  }

  private WriteBatch batch() {
    return batch == null ? begin(engine.begin()) : batch;
  }

  private WriteBatch begin(WriteBatch open) {
    batch = open;
    effects.begin(anySinkWantsPrevious());
    return open;
  }

  private void commit() {
    commit(null);
  }

  /** Commits the open batch, if there is one. See {@link EventBatch#unlisted}. */
  private void commit(@Nullable KeyRange unlisted) {
    WriteBatch open = batch;
    if (open == null) {
      return;
    }
    batch = null;
    batchEntries = 0;
    batchBytes = 0;
    long beganNs = loop.nowNs();
    EngineState state = machine.commit(open);
    meter.committed(loop.nowNs() - beganNs, effects.putBytes());
    Check.that(state.appliedIndex() == machine.appliedIndex(), "engine and machine differ (S9)");
    Check.that(state.revision() == machine.revision(), "engine and machine differ (M11)");
    publish(unlisted);
    release(engine.reclaimedRevision());
    scheduleMaintenance();
  }

  private void publish(@Nullable KeyRange unlisted) {
    View before = view;
    View now = machine.view(engine);
    Check.that(now.revision() >= before.revision(), "revision fell (M7)");
    Check.that(now.compactRevision() >= before.compactRevision(), "compact revision fell (M6)");
    view = now;
    if (now.compactRevision() > before.compactRevision()) {
      meter.compactionBegan(now.compactRevision(), loop.nowNs());
    }
    EventBatch events = new EventBatch(before.revision(), now, effects.takeRevisions(), unlisted);
    for (EventSink sink : eventSinks) {
      // A hub whose queue is full has marked its watchers unsynced; they will read from the engine.
      boolean ignored = sink.offer(events);
    }
    for (ConfigurationChange change : configurationChanges) {
      listener.configured(change.index(), change.accepted(), change.now());
    }
    configurationChanges.clear();
    // Before the lease changes: lease expiry looks up each granted lease in the view of the raft
    // loop. If the lease were not there yet it would be dropped, and would never expire.
    listener.applied(now);
    LeaseDelta delta = effects.takeLeaseDelta(now.appliedIndex());
    if (delta != null) {
      for (LeaseSink sink : leaseSinks) {
        sink.offer(delta, now);
      }
    }
    replies.flush();
  }

  private boolean anySinkWantsPrevious() {
    for (EventSink sink : eventSinks) {
      if (sink.wantsPrevKv()) {
        return true;
      }
    }
    return false;
  }

  private void release(long reclaimedRevision) {
    meter.reclaimed(reclaimedRevision, loop.nowNs());
    if (!compactionWaiters.isEmpty()) {
      compactionWaiters.release(reclaimedRevision);
      replies.flush();
    }
  }

  private void scheduleMaintenance() {
    if (!maintaining) {
      maintaining = true;
      loop.timer(MAINTAIN_PAUSE_NS, () -> guarded(this::maintain));
    }
  }

  private void maintain() {
    maintaining = false;
    boolean more = engine.maintain();
    release(engine.reclaimedRevision());
    reclaimRetry.cancel();
    if (more) {
      scheduleMaintenance();
    } else if (view.compactRevision() > Math.max(1, engine.reclaimedRevision())) {
      // Nothing reports the end of a pin or a snapshot, and a full store gets no further commit.
      reclaimRetry = loop.timer(RECLAIM_RETRY_NS, () -> guarded(this::scheduleMaintenance));
    }
  }

  /** Runs a step unless the driver has stopped. An exception stops the driver and the member. */
  private void guarded(Runnable step) {
    if (stopped) {
      return;
    }
    try {
      long beganNs = loop.nowNs();
      step.run();
      meter.turned(loop.nowNs() - beganNs);
    } catch (Throwable e) {
      stopped = true;
      fatal.fatal("apply", e);
    }
  }

  /** What large deletes may do with machine, engine and batch. */
  private final class LargeDeleteWriter implements LargeDeleteDriver.Writer {

    @Override
    public void runGuarded(Runnable step) {
      guarded(step);
    }

    @Override
    public Outcome execute(
        WriteBatch open, Entry entry, Command command, @Nullable Reply<Outcome> reply) {
      return ApplyDriver.this.execute(begin(open), entry, command, reply);
    }

    @Override
    public void answer(Command command, Outcome outcome, @Nullable Reply<Outcome> reply) {
      ApplyDriver.this.answer(command, outcome, reply);
    }

    @Override
    public void commit(@Nullable KeyRange unlisted) {
      ApplyDriver.this.commit(unlisted);
    }

    @Override
    public void previewBegan(Machine preview, MvccEngine previewEngine) {
      meter.largeDeleteRunning(true);
      machine = preview;
      engine = previewEngine;
    }

    @Override
    public void deleted(
        Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine real, long tookNs) {
      if (tookNs > slowNs) {
        LOG.info(
            "deleting the keys of revision {} took {} ms in the background",
            outcome.revision(),
            TimeUnit.NANOSECONDS.toMillis(tookNs));
      }
      if (reply != null) {
        replies.succeed(reply, pinned(outcome, real));
        replies.flush();
      }
    }

    @Override
    public void previewEnded(Machine real, MvccEngine realEngine) {
      Check.that(
          real.appliedIndex() == machine.appliedIndex()
              && real.revision() == machine.revision()
              && real.compactRevision() == machine.compactRevision(),
          "the machine and its preview differ (P25)",
          real.appliedIndex());
      meter.largeDeleteRunning(false);
      machine = real;
      engine = realEngine;
      publish(null);
      scheduleMaintenance();
    }
  }

  /**
   * Compactions whose callers wait until the engine has physically removed the old revisions. Their
   * number is limited; one more fails with a timeout, because its result is not known.
   */
  private final class CompactionWaiters {

    private static final int MAX_WAITING = 1_024;

    private record Waiting(long revision, Reply<Outcome> reply, Outcome outcome) {}

    private final PriorityQueue<Waiting> waiting =
        new PriorityQueue<>(Comparator.comparingLong(Waiting::revision));

    boolean isEmpty() {
      return waiting.isEmpty();
    }

    /** Replies when everything below the revision has been removed. */
    void add(long revision, Reply<Outcome> reply, Outcome outcome) {
      if (waiting.size() == MAX_WAITING) {
        replies.fail(reply, EtcdError.TIMEOUT.exception());
      } else {
        waiting.add(new Waiting(revision, reply, outcome));
      }
    }

    void release(long reclaimedRevision) {
      for (Waiting first = waiting.peek();
          first != null && first.revision() <= reclaimedRevision;
          first = waiting.peek()) {
        waiting.remove();
        replies.succeed(first.reply(), first.outcome());
      }
    }

    void failAll(WireError refusal) {
      for (Waiting one : waiting) {
        replies.fail(one.reply(), refusal.exception());
      }
      waiting.clear();
    }
  }
}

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
import io.mooring.raft.CommittedBatch;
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
 * Applies committed entries to the state machine and the engine. It takes all entries that have
 * arrived, commits them as one engine batch (up to a size limit), and then publishes the result in
 * this order:
 *
 * <ol>
 *   <li>The batch becomes visible to new engine snapshots.
 *   <li>The view is published, so that any reader of the view can open such a snapshot.
 *   <li>The watch hubs receive the events.
 *   <li>The Raft event loop receives the applied index, which releases the reads waiting for it.
 *   <li>Lease expiry and the metrics receive the lease changes.
 *   <li>Callers receive their outcomes, so that their next request sees what they wrote.
 * </ol>
 *
 * <p>Runs on the apply loop, whose tasks may block. A commit waits while the engine's write-behind
 * buffer is full, which deliberately applies back pressure to the whole member. Any exception stops
 * the member, and no command in the batch is acknowledged. Deleting a very large number of keys
 * would take seconds, so that is delegated to a {@link LargeDeleteDriver}.
 */
public final class ApplyDriver implements Applier {

  private static final Logger LOG = LoggerFactory.getLogger(ApplyDriver.class);

  /** Maximum number of entries in one engine commit. Larger commits would delay their responses. */
  static final int MAX_COMMIT_ENTRIES = 4_096;

  /**
   * A batch is committed once its changes reach this size, which is about a millisecond of work.
   * Its callers can then send their next writes, and the log can sync them, while this thread
   * applies the rest.
   */
  static final long MAX_COMMIT_CHANGE_BYTES = 192 << 10;

  /** A batch is committed once its entries and responses reach this size. */
  static final long MAX_COMMIT_BYTES = 8L << 20;

  /**
   * Maximum number of queued batches. The Raft core limits the bytes that are committed but not
   * applied, and reaches that limit long before this one.
   */
  private static final int MAILBOX_CAPACITY = 1 << 20;

  /**
   * Delay between slices of engine maintenance, which keeps it from monopolizing the apply thread.
   */
  private static final long MAINTAIN_PAUSE_NS = 10_000_000;

  /** Interval between attempts to remove compacted history that a reader was still using. */
  private static final long RECLAIM_RETRY_NS = 100_000_000;

  /** How long a response's deferred read may delay the physical removal of old revisions. */
  private static final long DEFERRED_PIN_NS = 30_000_000_000L;

  /**
   * The driver's limits and helper threads.
   *
   * @param slowThresholdNs the duration above which a command is logged and counted as slow; most
   *     such commands are large deletes
   * @param prevKvMemory accounts for the previous values that a batch collects for watchers
   * @param prefetchThreads see {@link Prefetcher}
   */
  public record Settings(
      long slowThresholdNs,
      MemoryAccount prevKvMemory,
      Executor prefetchThreads,
      LargeDeleteDriver.Config largeDeletes) {}

  /** A membership change that the open batch has applied. */
  private record ConfigurationChange(long index, boolean accepted, Membership newView) {}

  private final Loop loop;

  /**
   * Replaced when a Raft snapshot is installed. During a large delete, this is the {@link
   * LargeDeleteDriver}'s preview engine.
   */
  private MvccEngine engine;

  private Machine machine;
  private final PinRegistry pins;
  private final AppliedListener listener;
  private final FatalHandler fatal;
  private final Mailbox<CommittedBatch> mailbox;
  private final List<EventSink> eventSinks = new CopyOnWriteArrayList<>();
  private final List<LeaseSink> leaseSinks = new CopyOnWriteArrayList<>();

  private final EffectsRecorder effects;
  private final ReplyBatch replies = new ReplyBatch();
  private final ApplyMeter meter = new ApplyMeter();
  private final List<ConfigurationChange> configurationChanges = new ArrayList<>();
  private final CompactionWaiters compactionWaiters = new CompactionWaiters();
  private final LargeDeleteDriver largeDeletes;
  private final Prefetcher prefetcher;
  private final long slowThresholdNs;

  private @Nullable WriteBatch batch;
  private int batchEntries;
  private long batchBytes;
  private boolean maintenanceScheduled;
  private Loop.Timer reclaimRetry = () -> {};
  private boolean stopped;

  private volatile View view;

  /**
   * Restores the state machine from an engine. Nothing runs until {@link #start}.
   *
   * @param loop the apply loop, which from now on is the only one that may write to the engine
   * @param pins the engine's pins, for responses whose data is read after the command has been
   *     applied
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
    slowThresholdNs = settings.slowThresholdNs();
    effects = new EffectsRecorder(settings.prevKvMemory());
    prefetcher = new Prefetcher(settings.prefetchThreads());
    largeDeletes =
        new LargeDeleteDriver(settings.largeDeletes(), loop, new LargeDeleteWriter(), fatal);
    machine = Machine.restore(engine);
    view = machine.view(engine);
    mailbox = new Mailbox<>(loop, MAILBOX_CAPACITY, this::receive);
  }

  /**
   * Starts engine maintenance, which may, for example, resume a compaction that a crash
   * interrupted. Any thread.
   */
  public void start() {
    loop.execute(() -> runGuardedStep(this::scheduleMaintenance));
  }

  /** Returns the latest view. Any thread. */
  public View view() {
    return view;
  }

  /** Returns the pin registry, which stays the same when the engine is replaced. */
  public PinRegistry pins() {
    return pins;
  }

  /** See {@link LargeDeleteDriver#deleteLoop}. */
  public Loop deleteLoop() {
    return largeDeletes.deleteLoop();
  }

  /** Returns the metrics for commands and commits. Any thread. */
  public ApplyMeter meter() {
    return meter;
  }

  /**
   * Adds an event sink, which receives every batch from now on. Its events start after the first
   * batch's {@code fromRevision}. Any thread.
   */
  public void addEventSink(EventSink sink) {
    eventSinks.add(sink);
  }

  /**
   * Adds a sink for lease changes. Existing leases are not replayed, so the sink must read them
   * from a view. Any thread.
   */
  public void addLeaseSink(LeaseSink sink) {
    leaseSinks.add(sink);
  }

  /**
   * Sets the sink for new tokens. Tokens issued before this call, such as during log replay, remain
   * unknown to this member, and their users must log in again. Any thread.
   */
  public void setTokenSink(TokenSink sink) {
    effects.setTokenSink(sink);
  }

  @Override
  public void apply(CommittedBatch committed) {
    Check.that(mailbox.offer(committed), "too many committed entries are queued (R28)");
  }

  /** Called when the engine has physically removed everything below a revision. Any thread. */
  public void onReclaimed(long revision) {
    loop.execute(() ->
        runGuardedStep(() -> {
          // Run maintenance first, because it updates the engine's size. While that size
          // marks the store as full, there are no writes, so nothing else would update it.
          if (engine.maintain()) {
            scheduleMaintenance();
          }
          releaseCompactionWaiters(revision);
        }));
  }

  /**
   * Called when the engine has written buffered data to disk. Maintenance then frees the buffers,
   * even if no other commit follows. Any thread.
   */
  public void onEngineFlushed() {
    loop.execute(() -> {
      if (!maintenanceScheduled) {
        runGuardedStep(this::maintain);
      }
    });
  }

  /**
   * Takes an engine snapshot that matches the latest view. During a large delete, waits until the
   * preview is over. Any thread.
   *
   * @param caller the loop on which the future completes
   * @return the snapshot, which the caller must close; fails if the engine cannot open one now
   */
  public Future<ViewSnapshot> takeSnapshot(Loop caller) {
    Reply<ViewSnapshot> reply = Reply.on(caller);
    loop.execute(() -> runGuardedStep(() -> takeSnapshot(reply)));
    return reply.promise().future();
  }

  private void takeSnapshot(Reply<ViewSnapshot> reply) {
    if (largeDeletes.isRunning()) {
      largeDeletes.deferRead(() -> takeSnapshot(reply));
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
   * Switches to an engine into which a Raft snapshot has been durably loaded. The snapshot covers
   * all entries that have arrived. Any thread.
   *
   * <p>Watch hubs notice the missing revisions and read them from the new engine's history. A
   * watcher whose position is below the compact revision is canceled as compacted. Lease deadlines
   * need no update, because only a leader keeps them, and a new leader loads all leases.
   *
   * @param caller the loop on which the future completes
   * @param next owned by the apply loop from now on; the caller closes the old engine
   * @return the newly published view
   */
  public Future<View> replaceEngine(Loop caller, MvccEngine next) {
    Reply<View> reply = Reply.on(caller);
    runOnRealEngine(() -> {
      Check.that(batch == null, "the engine was replaced during a batch (R24)");
      Machine restored = Machine.restore(next);
      Check.that(
          restored.appliedIndex() > machine.appliedIndex(),
          "the installed snapshot is not newer (R24)",
          restored.appliedIndex());
      machine = restored;
      engine = next;
      publish(null);
      releaseCompactionWaiters(engine.reclaimedRevision());
      scheduleMaintenance();
      replies.succeed(reply, view);
      replies.flush();
    });
    return reply.promise().future();
  }

  /**
   * Switches to a copy of the engine. No entry is applied while {@code copier} completes the copy.
   * Any thread.
   *
   * @param caller the loop on which the future completes
   * @param copier runs on the apply loop, and returns the copy, or the same engine to keep using
   *     it. An exception stops the member
   * @return the newly published view
   */
  public Future<View> copyEngine(Loop caller, UnaryOperator<MvccEngine> copier) {
    Reply<View> reply = Reply.on(caller);
    runOnRealEngine(() -> {
      Check.that(batch == null, "the engine was copied during a batch (R24)");
      engine = copier.apply(engine);
      Check.that(
          engine.state().appliedIndex() == machine.appliedIndex()
              && engine.state().revision() == machine.revision(),
          "a copy of the engine and the machine differ (M11)");
      publish(null);
      releaseCompactionWaiters(engine.reclaimedRevision());
      scheduleMaintenance();
      replies.succeed(reply, view);
      replies.flush();
    });
    return reply.promise().future();
  }

  /**
   * Applies all entries that have arrived and then closes the engine, which persists what it can in
   * a short time. Later entries are not applied.
   *
   * @param caller the loop on which the future completes
   * @return the applied index that is durable in the engine; later entries are in the log
   */
  public Future<Long> stop(Loop caller) {
    Reply<Long> reply = Reply.on(caller);
    runOnRealEngine(() -> {
      stopped = true;
      compactionWaiters.failAll(EtcdError.STOPPED);
      replies.flush();
      engine.close();
      replies.succeed(reply, engine.durableIndex());
      replies.flush();
    });
    return reply.promise().future();
  }

  /**
   * Runs a step once all entries that have arrived are in the real engine rather than a preview.
   * Any thread.
   */
  private void runOnRealEngine(Runnable step) {
    loop.execute(() -> runGuardedStep(() -> runOrDefer(step)));
  }

  private void runOrDefer(Runnable step) {
    if (largeDeletes.isRunning()) {
      largeDeletes.defer(() -> runOrDefer(step));
    } else {
      step.run();
    }
  }

  private void receive(List<CommittedBatch> batches) {
    runGuardedStep(() -> {
      prefetcher.startPrefetch(batches, engine, anySinkWantsPrevKv());
      for (CommittedBatch committed : batches) {
        applyAll(committed);
      }
      prefetcher.cancelPendingReads();
      commit();
    });
  }

  private void applyAll(CommittedBatch committed) {
    List<Entry> entries = committed.entries();
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      Reply<Outcome> reply = committed.replies().get(i);
      if (entry.index() <= machine.appliedIndex()) {
        // The log starts before the engine's applied index, so the replay at startup includes
        // entries that were already applied.
        Check.that(reply == null, "an entry with a caller was applied twice (R26)", entry.index());
        continue;
      }
      if (!tryApply(entry, reply)) {
        CommittedBatch rest = committed.from(i);
        largeDeletes.defer(() -> receive(List.of(rest)));
        return;
      }
      if (batchEntries >= MAX_COMMIT_ENTRIES
          || effects.changeBytes() >= MAX_COMMIT_CHANGE_BYTES
          || batchBytes >= MAX_COMMIT_BYTES) {
        commit();
      }
    }
  }

  /** Applies an entry, or returns false if it must wait for a large delete to finish. */
  private boolean tryApply(Entry entry, @Nullable Reply<Outcome> reply) {
    if (!largeDeletes.acceptsEntries()) {
      return false;
    }
    byte[] data = CommandEntry.command(entry);
    Command command = data == null ? null : CommandCodec.decode(data);
    if (command != null) {
      List<DeleteTarget> targets = largeDeletes.targetsOf(command, machine, batch());
      if (!targets.isEmpty()) {
        if (!largeDeletes.acceptsLargeDelete()) {
          return false;
        }
        commit();
        largeDeletes.apply(entry, command, reply, targets, machine, engine);
        return true;
      }
    }
    apply(entry, command, reply);
    largeDeletes.onApplied(entry);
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
      respond(command, execute(open, entry, command, reply), reply);
    }
  }

  private Outcome execute(
      WriteBatch open, Entry entry, Command command, @Nullable Reply<Outcome> reply) {
    InlineReadBudget budget = InlineReadBudget.of(reply != null);
    long beganNs = loop.nowNs();
    effects.beginCommand(command);
    Outcome outcome = machine.apply(open, entry.index(), entry.term(), command, effects, budget);
    long tookNs = loop.nowNs() - beganNs;
    batchBytes += budget.spentBytes();
    meter.recordApplied(command.getBodyCase(), outcome.rejection() == null, tookNs);
    if (tookNs > slowThresholdNs) {
      meter.slowCommands.increment();
      // This command delayed the later ones, so log it to explain their latency.
      LOG.warn(
          "applying entry {}, a {} of {} bytes, took {} ms",
          entry.index(),
          command.getBodyCase(),
          entry.data().length,
          TimeUnit.NANOSECONDS.toMillis(tookNs));
    }
    recordConfiguration(entry, outcome.rejection() == null);
    return outcome;
  }

  private void respond(Command command, Outcome outcome, @Nullable Reply<Outcome> reply) {
    if (reply == null) {
      return;
    }
    if (command.hasCompaction() && command.getCompaction().getPhysical()) {
      replyWhenReclaimed(command.getCompaction().getRevision(), reply, outcome);
    } else {
      replies.succeed(reply, pinDeferredReads(outcome, engine));
    }
  }

  /**
   * Pins the revisions that the outcome's deferred reads need, if it has any. The engine has not
   * committed any later command yet, so no compaction can have removed them.
   */
  private Outcome pinDeferredReads(Outcome outcome, MvccEngine sourceEngine) {
    DeferredReads reads = outcome.deferred();
    if (reads == null) {
      return outcome;
    }
    PinRegistry.Pin pin =
        pins.tryPin(
            sourceEngine, reads.lowestRevision(), "deferred reply", loop.nowNs() + DEFERRED_PIN_NS);
    return outcome.withPin(Check.present(pin, "the revision of a deferred read is gone"));
  }

  private void recordConfiguration(Entry entry, boolean accepted) {
    if (entry.kind() == Entry.Kind.CONFIG) {
      configurationChanges.add(
          new ConfigurationChange(entry.index(), accepted, machine.membership()));
    }
  }

  /**
   * Responds to a physical compaction once the engine has removed everything below its revision. As
   * in etcd, this also applies if the revision was already compacted.
   */
  private void replyWhenReclaimed(long revision, Reply<Outcome> reply, Outcome outcome) {
    boolean waits = outcome.rejection() == null || outcome.rejection() == EtcdError.COMPACTED;
    // The store starts at revision 1, so there is nothing to remove below it.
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
    effects.begin(anySinkWantsPrevKv());
    return open;
  }

  private void commit() {
    commit(null);
  }

  /**
   * Commits the open batch, if there is one.
   *
   * @param unlisted see {@link EventBatch#unlisted}
   */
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
    meter.recordCommit(loop.nowNs() - beganNs, effects.putBytes());
    Check.that(state.appliedIndex() == machine.appliedIndex(), "engine and machine differ (S9)");
    Check.that(state.revision() == machine.revision(), "engine and machine differ (M11)");
    publish(unlisted);
    releaseCompactionWaiters(engine.reclaimedRevision());
    // Most commits leave nothing to maintain, and the timer would cost a second wakeup.
    if (!maintenanceScheduled && (hasUnreclaimedHistory() || engine.needsMaintenance())) {
      scheduleMaintenance();
    }
  }

  private void publish(@Nullable KeyRange unlisted) {
    View before = view;
    View newView = machine.view(engine);
    Check.that(newView.revision() >= before.revision(), "the revision went backward (M7)");
    Check.that(
        newView.compactRevision() >= before.compactRevision(),
        "the compact revision went backward (M6)");
    view = newView;
    if (newView.compactRevision() > before.compactRevision()) {
      meter.recordCompactionStart(newView.compactRevision(), loop.nowNs());
    }
    DeleteCause cause = unlisted == null ? DeleteCause.UNKNOWN : effects.deleteCause();
    EventBatch events =
        new EventBatch(before.revision(), newView, effects.takeRevisions(), unlisted, cause);
    for (EventSink sink : eventSinks) {
      // If a hub's queue is full, it marks its watchers as unsynced, and they catch up from the
      // engine.
      boolean ignored = sink.offer(events);
    }
    for (ConfigurationChange change : configurationChanges) {
      listener.onConfigChangeApplied(change.index(), change.accepted(), change.newView());
    }
    configurationChanges.clear();
    // This must precede the lease changes. Lease expiry looks up each granted lease in the Raft
    // event loop's view, so a lease that was not there yet would be dropped and never expire.
    listener.onApplied(newView);
    LeaseDelta delta = effects.takeLeaseDelta(newView.appliedIndex());
    if (delta != null) {
      for (LeaseSink sink : leaseSinks) {
        sink.offer(delta, newView);
      }
    }
    replies.flush();
  }

  private boolean anySinkWantsPrevKv() {
    for (EventSink sink : eventSinks) {
      if (sink.wantsPrevKv()) {
        return true;
      }
    }
    return false;
  }

  private void releaseCompactionWaiters(long reclaimedRevision) {
    meter.recordReclaimed(reclaimedRevision, loop.nowNs());
    if (!compactionWaiters.isEmpty()) {
      compactionWaiters.release(reclaimedRevision);
      replies.flush();
    }
  }

  private void scheduleMaintenance() {
    if (!maintenanceScheduled) {
      maintenanceScheduled = true;
      loop.timer(MAINTAIN_PAUSE_NS, () -> runGuardedStep(this::maintain));
    }
  }

  private void maintain() {
    maintenanceScheduled = false;
    boolean hasMoreWork = engine.maintain();
    releaseCompactionWaiters(engine.reclaimedRevision());
    reclaimRetry.cancel();
    if (hasMoreWork) {
      scheduleMaintenance();
    } else if (hasUnreclaimedHistory()) {
      // Poll, because nothing signals that a pin or snapshot was released, and a full store gets no
      // more commits.
      reclaimRetry = loop.timer(RECLAIM_RETRY_NS, () -> runGuardedStep(this::scheduleMaintenance));
    }
  }

  private boolean hasUnreclaimedHistory() {
    return view.compactRevision() > Math.max(1, engine.reclaimedRevision());
  }

  /** Runs a step unless the driver has stopped. An exception stops the driver and the member. */
  private void runGuardedStep(Runnable step) {
    if (stopped) {
      return;
    }
    try {
      long beganNs = loop.nowNs();
      step.run();
      meter.busyPeriodNs.record(loop.nowNs() - beganNs);
    } catch (Throwable e) {
      stopped = true;
      fatal.fatal("apply", e);
    }
  }

  /** Gives the large delete driver access to the state machine, the engine and the open batch. */
  private final class LargeDeleteWriter implements LargeDeleteDriver.Writer {

    @Override
    public void runGuarded(Runnable step) {
      runGuardedStep(step);
    }

    @Override
    public Outcome execute(
        WriteBatch open, Entry entry, Command command, @Nullable Reply<Outcome> reply) {
      return ApplyDriver.this.execute(begin(open), entry, command, reply);
    }

    @Override
    public void respond(Command command, Outcome outcome, @Nullable Reply<Outcome> reply) {
      ApplyDriver.this.respond(command, outcome, reply);
    }

    @Override
    public void commit(@Nullable KeyRange unlisted) {
      ApplyDriver.this.commit(unlisted);
    }

    @Override
    public void onPreviewStarted(Machine preview, MvccEngine previewEngine) {
      meter.largeDeleteRunning(true);
      machine = preview;
      engine = previewEngine;
    }

    @Override
    public void onDeleted(
        Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine real, long tookNs) {
      if (tookNs > slowThresholdNs) {
        LOG.info(
            "deleting the keys of revision {} took {} ms in the background",
            outcome.revision(),
            TimeUnit.NANOSECONDS.toMillis(tookNs));
      }
      if (reply != null) {
        replies.succeed(reply, pinDeferredReads(outcome, real));
        replies.flush();
      }
    }

    @Override
    public void onPreviewEnded(Machine real, MvccEngine realEngine) {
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
   * Compactions whose callers are waiting for the engine to physically remove the old revisions.
   * The number of waiters is limited. Any beyond the limit fail with a timeout, which tells the
   * client that the result is unknown.
   */
  private final class CompactionWaiters {

    private static final int MAX_WAITING = 1_024;

    private record Waiter(long revision, Reply<Outcome> reply, Outcome outcome) {}

    private final PriorityQueue<Waiter> waiting =
        new PriorityQueue<>(Comparator.comparingLong(Waiter::revision));

    boolean isEmpty() {
      return waiting.isEmpty();
    }

    /** Responds once everything below the revision has been removed. */
    void add(long revision, Reply<Outcome> reply, Outcome outcome) {
      if (waiting.size() == MAX_WAITING) {
        replies.fail(reply, EtcdError.TIMEOUT.exception());
      } else {
        waiting.add(new Waiter(revision, reply, outcome));
      }
    }

    void release(long reclaimedRevision) {
      for (Waiter first = waiting.peek();
          first != null && first.revision() <= reclaimedRevision;
          first = waiting.peek()) {
        waiting.remove();
        replies.succeed(first.reply(), first.outcome());
      }
    }

    void failAll(WireError rejection) {
      for (Waiter waiter : waiting) {
        replies.fail(waiter.reply(), rejection.exception());
      }
      waiting.clear();
    }
  }
}

package io.mooring.apply.largedelete;

import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.WriteBatch;
import io.mooring.apply.largedelete.LargeDeleteDriver.Config;
import io.mooring.base.Check;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Reply;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.Effects;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import io.mooring.raft.CommandEntry;
import io.mooring.raft.core.Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One run of the real state machine on the delete thread, from a large delete until it has caught
 * up with the preview. It receives its entries in rounds. The rounds run on the delete thread, and
 * everything else is confined to the apply thread.
 */
final class LargeDelete {

  /**
   * A round of at most this size is the last one, and the apply thread waits for it. That is about
   * 300 small puts, or deletes of 1,000 keys.
   */
  private static final long MAX_LAST_ROUND_BYTES = 256 << 10;

  /** The delete thread commits a batch once its entries reach this size. */
  private static final long COMMIT_BYTES = 256 << 10;

  /** Estimated heap size of an entry, excluding its data. */
  private static final int ENTRY_OVERHEAD_BYTES = 100;

  /** Receives the results, on the apply thread. */
  interface Listener {

    /** Called when the engine has committed a large delete, before it commits any later entry. */
    void onDeleted(Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine engine, long tookNs);

    /**
     * Called when the state machine has caught up. The apply thread then owns the state machine and
     * its engine again.
     */
    void onCaughtUp(Machine machine, MvccEngine engine);
  }

  /**
   * An entry that the preview has applied. {@code reply} is null unless the response has yet to be
   * sent.
   */
  private record Pending(Entry entry, boolean large, @Nullable Reply<Outcome> reply) {}

  private final Config config;
  private final Executor applyThread;
  private final FatalHandler fatal;
  private final RangeTombstoneEngine preview;
  private final Listener listener;

  // The delete thread owns both until they are returned to the listener.
  private final Machine machine;
  private final MvccEngine engine;

  /** Entries that have not been handed to the delete thread yet. */
  private final ArrayDeque<Pending> backlog = new ArrayDeque<>();

  private int largeDeleteCount;
  private long entryBytes;
  private long maxPreviewBytes;

  /** The value of {@link #previewBytes} when the current round began. */
  private long previewBytesAtRoundStart;

  private boolean lastRound;

  /**
   * Takes ownership of a state machine. Nothing runs until {@link #start}.
   *
   * @param applyThread runs tasks between the preview's batches
   * @param preview wraps the state machine's engine, which must have no open batch
   */
  LargeDelete(
      Config config,
      Executor applyThread,
      FatalHandler fatal,
      Machine machine,
      RangeTombstoneEngine preview,
      Listener listener) {
    this.config = config;
    this.applyThread = applyThread;
    this.fatal = fatal;
    this.machine = machine;
    this.engine = preview.base();
    this.preview = preview;
    this.listener = listener;
  }

  RangeTombstoneEngine preview() {
    return preview;
  }

  /**
   * Returns whether the preview may apply another large delete. If not, the delete waits until this
   * run has finished.
   */
  boolean acceptsLargeDelete() {
    return Math.max(largeDeleteCount, preview.tombstoneCount())
        < LargeDeleteDriver.MAX_DELETES_PER_PREVIEW;
  }

  /**
   * Returns whether the preview may apply another entry. If not, the entry waits until this run has
   * finished.
   */
  boolean acceptsEntries() {
    return !lastRound && previewBytes() < maxPreviewBytes;
  }

  /**
   * Estimates the heap used by all entries that the preview has applied, which also approximates
   * the work of replaying them.
   */
  private long previewBytes() {
    return entryBytes + preview.heapBytes();
  }

  /** Adds an entry that the preview has applied and responded to. */
  void add(Entry entry) {
    add(new Pending(entry, false, null));
  }

  /**
   * Adds a large delete that the preview has applied.
   *
   * @param reply receives the real state machine's outcome; null if no caller is waiting for it
   */
  void addLargeDelete(Entry entry, @Nullable Reply<Outcome> reply) {
    add(new Pending(entry, true, reply));
    largeDeleteCount++;
  }

  /** Starts the first round. Call it after adding the first entry. */
  void start() {
    nextRound();
  }

  private void add(Pending pending) {
    backlog.add(pending);
    entryBytes += ENTRY_OVERHEAD_BYTES + pending.entry().data().length;
    config.previewMemory().resize(previewBytes());
    maxPreviewBytes = config.previewMemory().capacityBytes();
  }

  /** Runs work on the delete thread, and then starts the next round. */
  private void runRound(Runnable work) {
    config
        .loop()
        .execute(() -> {
          try {
            work.run();
          } catch (Throwable e) {
            fatal.fatal("apply", e);
            return;
          }
          applyThread.execute(this::nextRound);
        });
  }

  /**
   * Starts a round with either one large delete or all entries up to the next large delete. The
   * rounds get shorter, because the delete thread sends neither responses nor events.
   */
  private void nextRound() {
    if (backlog.isEmpty()) {
      listener.onCaughtUp(machine, engine);
      return;
    }
    if (backlog.element().large()) {
      Pending large = backlog.remove();
      runRound(() -> delete(large.entry(), large.reply()));
      return;
    }
    List<Entry> entries = new ArrayList<>();
    while (!backlog.isEmpty() && !backlog.element().large()) {
      entries.add(backlog.remove().entry());
    }
    if (backlog.isEmpty()) {
      lastRound = previewBytes() - previewBytesAtRoundStart <= MAX_LAST_ROUND_BYTES;
      previewBytesAtRoundStart = previewBytes();
    }
    runRound(() -> replay(entries));
  }

  /** Applies and commits a large delete. Runs on the delete thread. */
  private void delete(Entry entry, @Nullable Reply<Outcome> reply) {
    long beganNs = config.loop().nowNs();
    byte[] data =
        Check.present(CommandEntry.command(entry), "the large delete's entry contains no command");
    InlineReadBudget budget = InlineReadBudget.of(reply != null);
    WriteBatch batch = engine.begin();
    Outcome outcome =
        machine.apply(
            batch, entry.index(), entry.term(), CommandCodec.decode(data), Effects.NONE, budget);
    machine.commit(batch);
    long tookNs = config.loop().nowNs() - beganNs;
    applyThread.execute(() -> listener.onDeleted(outcome, reply, engine, tookNs));
    // The next commit blocks until the engine has written the large one. Absorb that wait with an
    // empty commit now, while no entry is waiting for this thread.
    machine.commit(engine.begin());
  }

  /**
   * Replays entries whose outcomes and effects the preview has already reported. Runs on the delete
   * thread.
   */
  private void replay(List<Entry> entries) {
    for (Iterator<Entry> rest = entries.iterator(); rest.hasNext(); ) {
      WriteBatch batch = engine.begin();
      for (long bytes = 0; bytes < COMMIT_BYTES && rest.hasNext(); ) {
        Entry entry = rest.next();
        bytes += ENTRY_OVERHEAD_BYTES + entry.data().length;
        byte[] data = CommandEntry.command(entry);
        if (data == null) {
          machine.skip(entry.index(), entry.term());
        } else {
          Command command = CommandCodec.decode(data);
          machine.apply(
              batch,
              entry.index(),
              entry.term(),
              command,
              Effects.NONE,
              InlineReadBudget.noCaller());
        }
      }
      machine.commit(batch);
    }
  }
}

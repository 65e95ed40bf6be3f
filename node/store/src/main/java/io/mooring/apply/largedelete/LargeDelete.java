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
 * One run of the real machine on the delete thread: from a large delete until it has caught up with
 * the preview. It gets its entries in rounds. Confined to the apply thread, except for the rounds.
 */
final class LargeDelete {

  /**
   * The apply thread waits for a round that is at most this large, which is then the last: about
   * 300 small puts, or deletes of 1,000 keys.
   */
  private static final long LAST_ROUND_BYTES = 256 << 10;

  /** Size of the entries after which the delete thread commits. */
  private static final long COMMIT_BYTES = 256 << 10;

  /** Estimated heap size of an entry without its data. */
  private static final int ENTRY_BYTES = 100;

  /** Receives the results, on the apply thread. */
  interface Listener {

    /** The engine has committed a large delete, and no later entry yet. */
    void deleted(Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine engine, long tookNs);

    /** The machine has caught up. It and its engine belong to the apply thread again. */
    void caughtUp(Machine machine, MvccEngine engine);
  }

  /** An entry that the preview has applied; the reply is null unless it is still to be sent. */
  private record Pending(Entry entry, boolean large, @Nullable Reply<Outcome> reply) {}

  private final Config config;
  private final Executor applyThread;
  private final FatalHandler fatal;
  private final RangeTombstoneEngine preview;
  private final Listener listener;

  // Both belong to the delete thread, until the listener gets them back.
  private final Machine machine;
  private final MvccEngine engine;

  /** Entries that the delete thread has not got yet. */
  private final ArrayDeque<Pending> behind = new ArrayDeque<>();

  private int deletes;
  private long entryBytes;
  private long maxPreviewBytes;

  /** The value of {@link #previewBytes} when the current round began. */
  private long sentBytes;

  private boolean lastRound;

  /**
   * Takes over a machine. Nothing runs before {@link #start}.
   *
   * @param applyThread runs tasks between two batches of the preview
   * @param preview over the machine's engine, which has no open batch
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

  /** Returns whether the preview may apply a large delete; if not, it waits for the end. */
  boolean acceptsLarge() {
    return Math.max(deletes, preview.tombstoneCount()) < LargeDeleteDriver.MAX_DELETES;
  }

  /** Returns whether the preview may apply another entry; if not, the entry waits for the end. */
  boolean acceptsEntries() {
    return !lastRound && previewBytes() < maxPreviewBytes;
  }

  /** Estimates the heap for all entries of the preview, and with it the work to apply them. */
  private long previewBytes() {
    return entryBytes + preview.heapBytes();
  }

  /** Adds an entry that the preview has applied and answered. */
  void add(Entry entry) {
    add(new Pending(entry, false, null));
  }

  /**
   * Adds a large delete that the preview has applied.
   *
   * @param reply receives the outcome of the real machine; null if no call waits for it
   */
  void addLarge(Entry entry, @Nullable Reply<Outcome> reply) {
    add(new Pending(entry, true, reply));
    deletes++;
  }

  /** Starts the work, after the first entry was added. */
  void start() {
    nextRound();
  }

  private void add(Pending pending) {
    behind.add(pending);
    entryBytes += ENTRY_BYTES + pending.entry().data().length;
    config.previewMemory().resize(previewBytes());
    maxPreviewBytes = config.previewMemory().capacityBytes();
  }

  /** Runs work on the delete thread, and then the next round. */
  private void round(Runnable work) {
    config
        .loop()
        .execute(
            () -> {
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
   * Starts one large delete, or all entries up to the next one. Such rounds get shorter, since the
   * delete thread needs to send neither replies nor events.
   */
  private void nextRound() {
    if (behind.isEmpty()) {
      listener.caughtUp(machine, engine);
      return;
    }
    if (behind.element().large()) {
      Pending large = behind.remove();
      round(() -> delete(large.entry(), large.reply()));
      return;
    }
    List<Entry> entries = new ArrayList<>();
    while (!behind.isEmpty() && !behind.element().large()) {
      entries.add(behind.remove().entry());
    }
    if (behind.isEmpty()) {
      lastRound = previewBytes() - sentBytes <= LAST_ROUND_BYTES;
      sentBytes = previewBytes();
    }
    round(() -> applyAgain(entries));
  }

  /** Delete thread. */
  private void delete(Entry entry, @Nullable Reply<Outcome> reply) {
    long beganNs = config.loop().nowNs();
    byte[] data = Check.present(CommandEntry.command(entry), "a delete without a command");
    InlineReadBudget budget = InlineReadBudget.of(reply != null);
    WriteBatch batch = engine.begin();
    Outcome outcome =
        machine.apply(
            batch, entry.index(), entry.term(), CommandCodec.decode(data), Effects.NONE, budget);
    machine.commit(batch);
    long tookNs = config.loop().nowNs() - beganNs;
    applyThread.execute(() -> listener.deleted(outcome, reply, engine, tookNs));
    // The next commit waits until the engine has written the large one. An empty commit does so
    // now, while no entry waits for this thread.
    machine.commit(engine.begin());
  }

  /** Delete thread. The preview has reported outcomes and effects already. */
  private void applyAgain(List<Entry> entries) {
    for (Iterator<Entry> rest = entries.iterator(); rest.hasNext(); ) {
      WriteBatch batch = engine.begin();
      for (long bytes = 0; bytes < COMMIT_BYTES && rest.hasNext(); ) {
        Entry entry = rest.next();
        bytes += ENTRY_BYTES + entry.data().length;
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
              InlineReadBudget.unwanted());
        }
      }
      machine.commit(batch);
    }
  }
}

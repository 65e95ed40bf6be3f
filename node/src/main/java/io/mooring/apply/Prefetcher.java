package io.mooring.apply;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.machine.CommandCodec;
import io.mooring.raft.Committed;
import io.mooring.raft.core.Entry;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the keys of committed entries ahead of the apply thread while the store is cold. A put
 * needs the version that it replaces. If that comes from the disk in 100 microseconds, one thread
 * applies 10,000 puts a second at most, although the disk could serve many such reads at once.
 *
 * <p>The results are dropped: the reads only bring pages into memory, so they cannot change an
 * outcome. Nothing is read, and no thread runs, until the engine reports cold reads. Prefetching
 * hides those, so it stops after {@link #ACTIVE_ENTRIES} and starts again if they return.
 *
 * <p>Confined to the apply thread, except for the tasks that it starts.
 */
public final class Prefetcher {

  private static final Logger LOG = LoggerFactory.getLogger(Prefetcher.class);

  /** Reads that wait for the disk at the same time. */
  public static final int THREADS = 8;

  /** Entries after which the cold reads are counted. */
  static final int SAMPLE_ENTRIES = 256;

  /** The store is cold when one key in so many has waited for the disk. */
  private static final int COLD_PART = 8;

  static final int ACTIVE_ENTRIES = 16_384;

  private final Executor threads;
  private long sampledIndex;
  private long sampledColdReads;
  private long activeUntilIndex;

  /** Keys since the last sample beyond one for each entry. */
  private long furtherKeys;

  /** The entries of the current turn that no thread has taken yet. */
  private @Nullable Queue<Entry> waiting;

  /**
   * Creates an inactive prefetcher.
   *
   * @param threads runs up to {@link #THREADS} tasks at once; may drop tasks, and never blocks
   */
  Prefetcher(Executor threads) {
    this.threads = threads;
  }

  /** Starts to read the keys of entries that are about to be applied, if the store is cold. */
  void beginTurn(List<Committed> turn, MvccEngine engine) {
    if (sampledIndex >= activeUntilIndex) {
      return;
    }
    Queue<Entry> entries = new ConcurrentLinkedQueue<>();
    turn.forEach(committed -> entries.addAll(committed.entries()));
    entries.poll(); // the apply thread reaches the first one sooner
    waiting = entries;
    for (int tasks = Math.min(THREADS, entries.size()); tasks > 0; tasks--) {
      threads.execute(() -> readAll(entries, engine));
    }
  }

  /** Counts the keys of a command that is applied. */
  void applying(Command command) {
    if (command.hasTxn()) {
      furtherKeys += Math.max(0, command.getTxn().getSuccessCount() - 1);
    }
  }

  /**
   * Drops the entries that were applied before a thread took them, and decides about the next turn.
   *
   * @param coldReads see {@link MvccEngine#coldReads}
   */
  void endTurn(long appliedIndex, long coldReads) {
    if (waiting != null) {
      waiting.clear();
      waiting = null;
    }
    long entries = appliedIndex - sampledIndex;
    if (entries >= SAMPLE_ENTRIES) {
      if (coldReads - sampledColdReads >= (entries + furtherKeys) / COLD_PART) {
        activeUntilIndex = appliedIndex + ACTIVE_ENTRIES;
      }
      furtherKeys = 0;
      sampledIndex = appliedIndex;
      sampledColdReads = coldReads;
    }
  }

  private static void readAll(Queue<Entry> entries, MvccEngine engine) {
    if (entries.isEmpty()) {
      return;
    }
    try (Snapshot snapshot = engine.snapshot()) {
      for (Entry entry = entries.poll(); entry != null; entry = entries.poll()) {
        if (entry.kind() == Entry.Kind.COMMAND) {
          forEachKey(CommandCodec.decode(entry.data()), key -> read(snapshot, key));
        }
      }
    } catch (RuntimeException e) {
      // The engine was closed, or the apply thread meets the same fault and reports it.
      LOG.debug("reading ahead failed: {}", e.toString());
    }
  }

  private static void read(Snapshot snapshot, ByteString key) {
    if (!key.isEmpty()) { // the machine refuses such a command; an engine may take it for a fault
      snapshot.get(key.toByteArray(), Long.MAX_VALUE, false);
    }
  }

  /** Visits the keys that a command may read; of a range only the first one. */
  static void forEachKey(Command command, Consumer<ByteString> visitor) {
    if (command.hasPut()) {
      visitor.accept(command.getPut().getKey());
    } else if (command.hasDeleteRange()) {
      visitor.accept(command.getDeleteRange().getKey());
    } else if (command.hasTxn()) {
      forEachKey(command.getTxn(), visitor);
    }
  }

  private static void forEachKey(TxnRequest txn, Consumer<ByteString> visitor) {
    txn.getCompareList().forEach(compare -> visitor.accept(compare.getKey()));
    // Most transactions succeed, and the other branch usually reads the keys that were compared.
    for (RequestOp op : txn.getSuccessList()) {
      switch (op.getRequestCase()) {
        case REQUEST_PUT -> visitor.accept(op.getRequestPut().getKey());
        case REQUEST_DELETE_RANGE -> visitor.accept(op.getRequestDeleteRange().getKey());
        case REQUEST_TXN -> forEachKey(op.getRequestTxn(), visitor);
        case REQUEST_RANGE, REQUEST_NOT_SET -> {} // only the member that replies reads a range
      }
    }
  }
}

package io.mooring.apply;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.CommandFootprint;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.CommittedBatch;
import io.mooring.raft.core.Entry;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the keys of committed entries ahead of the apply thread while the store is cold. A put
 * needs the version that it replaces. If reading that from disk takes 100 microseconds, one thread
 * can apply at most 10,000 puts per second, even though the disk could serve many such reads
 * concurrently.
 *
 * <p>The results are discarded. The reads only bring pages into memory, so they cannot affect an
 * outcome. Nothing is read, and no thread runs, unless the engine {@link MvccEngine#isCold is
 * cold}.
 *
 * <p>Confined to the apply thread, except for the tasks that it starts.
 */
public final class Prefetcher {

  private static final Logger LOG = LoggerFactory.getLogger(Prefetcher.class);

  /** Maximum number of concurrent disk reads. */
  public static final int THREADS = 8;

  /** Maximum number of keys to prefetch for one lease or range. */
  private static final int MAX_GROUP_KEYS = 4_096;

  private final Executor threads;

  /** The current turn's reads that no thread has taken yet. */
  private @Nullable Deque<Read> waiting;

  /** Something that a command will read. */
  sealed interface Read {}

  /** A key, and whether its command needs the value, which may be on another page. */
  record Key(ByteString key, boolean withValue) implements Read {}

  /** The keys of a lease or range, which must first be listed by a separate read. */
  private record Group(Function<Snapshot, List<byte[]>> keys, boolean withValues) implements Read {}

  /**
   * Creates an idle prefetcher.
   *
   * @param threads runs up to {@link #THREADS} tasks concurrently. It may drop tasks, and must
   *     never block. Tasks submit additional tasks
   */
  Prefetcher(Executor threads) {
    this.threads = threads;
  }

  /**
   * Starts reading the keys of entries that are about to be applied, if the store is cold.
   *
   * @param withPrevKv whether watchers want the previous values
   */
  void startPrefetch(List<CommittedBatch> batches, MvccEngine engine, boolean withPrevKv) {
    if (!engine.base().isCold()) {
      return;
    }
    Deque<Read> reads = new ConcurrentLinkedDeque<>();
    for (CommittedBatch committed : batches) {
      for (Entry entry : committed.entries()) {
        if (entry.kind() == Entry.Kind.COMMAND) {
          forEachKey(CommandCodec.decode(entry.data()), reads::add);
        }
      }
    }
    if (reads.peek() instanceof Key) {
      reads.poll(); // the apply thread will get to the first key sooner
    }
    waiting = reads;
    startTasks(reads.size(), reads, engine, withPrevKv);
  }

  private void startTasks(int readCount, Deque<Read> reads, MvccEngine engine, boolean withPrevKv) {
    for (int tasks = Math.min(THREADS, readCount); tasks > 0; tasks--) {
      threads.execute(() -> readAll(reads, engine, withPrevKv));
    }
  }

  /** Discards the reads whose entries were applied before a thread took them. */
  void cancelPendingReads() {
    if (waiting != null) {
      waiting.clear();
      waiting = null;
    }
  }

  private void readAll(Deque<Read> reads, MvccEngine engine, boolean withPrevKv) {
    if (reads.isEmpty()) {
      return;
    }
    try (Snapshot snapshot = engine.snapshot()) {
      for (Read read = reads.poll(); read != null; read = reads.poll()) {
        if (read instanceof Group group) {
          List<byte[]> keys = group.keys().apply(snapshot);
          for (int i = keys.size() - 1; i >= 0; i--) {
            reads.addFirst(new Key(ByteString.copyFrom(keys.get(i)), group.withValues()));
          }
          startTasks(keys.size() - 1, reads, engine, withPrevKv);
        } else if (read instanceof Key keyRead && !keyRead.key().isEmpty()) {
          // The state machine rejects an empty key, and an engine might treat one as a fault.
          snapshot.get(
              keyRead.key().toByteArray(), Long.MAX_VALUE, withPrevKv || keyRead.withValue());
        }
      }
    } catch (RuntimeException e) {
      // Either the engine was closed, or the apply thread will hit the same fault and report it.
      LOG.debug("prefetch failed: {}", e.toString());
    }
  }

  private static Read readOf(PutRequest put) {
    return new Key(put.getKey(), put.getPrevKv() || put.getIgnoreValue());
  }

  private static Read readOf(DeleteRangeRequest delete) {
    KeyRange range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
    return range.point() || range.isEmpty()
        ? new Key(delete.getKey(), delete.getPrevKv())
        : new Group(snapshot -> firstKeys(snapshot, range), delete.getPrevKv());
  }

  private static List<byte[]> firstKeys(Snapshot snapshot, KeyRange range) {
    List<byte[]> keys = new ArrayList<>();
    try (VersionCursor cursor = snapshot.range(range.from(), range.to(), Long.MAX_VALUE)) {
      while (keys.size() < MAX_GROUP_KEYS && cursor.next()) {
        byte[] key = new byte[cursor.key().remaining()];
        cursor.key().duplicate().get(key);
        keys.add(key);
      }
    }
    return keys;
  }

  private static Read readOfLease(long id) {
    return new Group(
        snapshot -> LeaseRows.attachedKeys(snapshot, id, LeaseRows.emptyValue(), MAX_GROUP_KEYS),
        false);
  }

  /**
   * Visits the keys that a command may read. Range reads are omitted, because only the responding
   * member executes them.
   */
  static void forEachKey(Command command, Consumer<Read> visitor) {
    CommandFootprint footprint = CommandFootprint.of(command);
    for (Compare compare : footprint.compares()) {
      visitor.accept(new Key(compare.getKey(), compare.getTarget() == Compare.CompareTarget.VALUE));
    }
    footprint.puts().forEach(put -> visitor.accept(readOf(put)));
    footprint.deletes().forEach(delete -> visitor.accept(readOf(delete)));
    footprint.revokedLeases().forEach(id -> visitor.accept(readOfLease(id)));
  }
}

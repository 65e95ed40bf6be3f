package io.mooring.log;

import io.mooring.eventloop.Loop;
import io.mooring.raft.core.Append;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Persisted;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs log operations on the log thread and reports their completion on the Raft event loop. The
 * Raft core has at most one append in flight, which bounds the queue between the two threads.
 *
 * <p>A failed operation reaches the log thread's fatal handler, which stops the member. Its future
 * never completes.
 */
public final class LogWriter {

  private final Loop raftLoop;
  private final Loop logLoop;
  private final SegmentLog log;
  private final BooleanSupplier diskFull;

  /**
   * Hands an open log to the log thread.
   *
   * @param diskFull whether the disk is too full to retain entries that only other members may need
   */
  public LogWriter(Loop raftLoop, Loop logLoop, SegmentLog log, BooleanSupplier diskFull) {
    this.raftLoop = raftLoop;
    this.logLoop = logLoop;
    this.log = log;
    this.diskFull = diskFull;
  }

  /** Returns the log as it was opened. Use it only before the first append. */
  public SegmentLog openedLog() {
    return log;
  }

  /**
   * Writes and syncs a group.
   *
   * @param onPersisted runs on the Raft event loop once the group is durable
   */
  public void append(Append append, Consumer<Persisted> onPersisted) {
    logLoop.execute(() -> {
      log.append(append);
      raftLoop.execute(() -> onPersisted.accept(append.persisted()));
    });
  }

  /**
   * Deletes entries that this member no longer needs, but retains those that other members may
   * need. When the disk is full those are deleted too, and a member that is missing them is sent a
   * snapshot.
   *
   * @param index the first index that this member needs; see {@link SegmentLog#truncateBefore}
   * @param retainIndex the first index that other members may need
   * @param minRetainedBytes how many of the log's most recent bytes to retain regardless of {@code
   *     retainIndex}
   * @param maxRetainedBytes the log size above which entries are no longer retained for other
   *     members
   * @param done runs on the Raft event loop with the index before the oldest remaining entry
   */
  public void truncateBefore(
      long index,
      long retainIndex,
      long minRetainedBytes,
      long maxRetainedBytes,
      LongConsumer done) {
    logLoop.execute(() -> {
      long retainedBytes = diskFull.getAsBoolean() ? 0 : maxRetainedBytes;
      long firstIndexToKeep = Math.min(retainIndex, log.firstRetainedIndex(0, minRetainedBytes));
      log.truncateBefore(Math.min(index, log.firstRetainedIndex(firstIndexToKeep, retainedBytes)));
      long previous = log.previous().index();
      raftLoop.execute(() -> done.accept(previous));
    });
  }

  /**
   * Runs {@link SegmentLog#resetToSnapshot} and completes on the Raft event loop. No append may be
   * in flight.
   */
  public Future<Void> resetToSnapshot(EntryId installed, HardState hardState) {
    return runOnLogLoop(() -> {
      log.resetToSnapshot(installed, hardState);
      return null;
    });
  }

  /** Reads the next entries during recovery, and completes on the Raft event loop. */
  public Future<List<Entry>> read(LogReader reader, long maxBytes) {
    return runOnLogLoop(() -> reader.next(maxBytes));
  }

  /**
   * Reads entries for a lagging member without blocking the log thread or the Raft event loop. See
   * {@link SegmentLog#readCommitted}.
   *
   * @param done runs on the Raft event loop, with null if the log does not contain the entries
   */
  public void readCommitted(
      long previousIndex,
      long committedIndex,
      long maxBytes,
      Consumer<@Nullable CommittedEntries> done) {
    logLoop.execute(() ->
        log.readCommitted(
            previousIndex,
            committedIndex,
            maxBytes,
            part -> raftLoop.execute(() -> done.accept(part))));
  }

  /** Closes the log, and completes on the Raft event loop. */
  public Future<Void> close(boolean clean) {
    return runOnLogLoop(() -> {
      log.close(clean);
      return null;
    });
  }

  private <T> Future<T> runOnLogLoop(Supplier<@Nullable T> work) {
    Promise<T> promise = raftLoop.promise();
    logLoop.execute(() -> promise.tryComplete(work.get()));
    return promise.future();
  }
}

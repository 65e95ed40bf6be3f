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
 * Runs operations of the log on the log thread and reports their end on the raft loop. The core has
 * one append in flight, which bounds the queue between the threads. A failure reaches the fatal
 * handler of the log thread and stops the member; its future never completes.
 */
public final class LogWriter {

  private final Loop raftLoop;
  private final Loop logLoop;
  private final SegmentLog log;
  private final BooleanSupplier diskFull;

  /** Hands an open log on a disk with enough space to the log thread. */
  public LogWriter(Loop raftLoop, Loop logLoop, SegmentLog log) {
    this(raftLoop, logLoop, log, () -> false);
  }

  /**
   * Hands an open log to the log thread.
   *
   * @param diskFull whether the disk has no room for entries that only other members may need
   */
  public LogWriter(Loop raftLoop, Loop logLoop, SegmentLog log, BooleanSupplier diskFull) {
    this.raftLoop = raftLoop;
    this.logLoop = logLoop;
    this.log = log;
    this.diskFull = diskFull;
  }

  /** The log as it was opened. To be read before the first append only. */
  public SegmentLog opened() {
    return log;
  }

  /**
   * Writes and syncs a group.
   *
   * @param onPersisted runs on the raft loop once it is durable
   */
  public void append(Append append, Consumer<Persisted> onPersisted) {
    logLoop.execute(
        () -> {
          log.append(append);
          raftLoop.execute(() -> onPersisted.accept(append.persisted()));
        });
  }

  /**
   * Deletes entries that this member does not need, except those that others may need. These are
   * given up when the disk is full; a member that lacks them gets a snapshot.
   *
   * @param index first index that this member needs; see {@link SegmentLog#truncateBefore}
   * @param heldIndex first index that other members may need
   * @param minHeldBytes size of the newest entries that are held whatever their indexes are
   * @param maxHeldBytes size of the log above which those are deleted, too
   * @param done runs on the raft loop, with the index of the entry before the oldest one left
   */
  public void truncateBefore(
      long index, long heldIndex, long minHeldBytes, long maxHeldBytes, LongConsumer done) {
    logLoop.execute(
        () -> {
          long heldBytes = diskFull.getAsBoolean() ? 0 : maxHeldBytes;
          long wantedIndex = Math.min(heldIndex, log.held(0, minHeldBytes));
          log.truncateBefore(Math.min(index, log.held(wantedIndex, heldBytes)));
          long previous = log.previous().index();
          raftLoop.execute(() -> done.accept(previous));
        });
  }

  /** See {@link SegmentLog#restart}; resumes on the raft loop. No append may be in flight. */
  public Future<Void> restart(EntryId installed, HardState hardState) {
    return onLogLoop(
        () -> {
          log.restart(installed, hardState);
          return null;
        });
  }

  /** Reads the next entries during recovery; resumes on the raft loop. */
  public Future<List<Entry>> read(LogReader reader, long maxBytes) {
    return onLogLoop(() -> reader.next(maxBytes));
  }

  /**
   * Reads entries for a member that is behind, on neither of the two loops; see {@link
   * SegmentLog#readCommitted}.
   *
   * @param done runs on the raft loop, with null when the log does not have the entries
   */
  public void readCommitted(
      long previousIndex, long committedIndex, long maxBytes, Consumer<@Nullable LogPart> done) {
    logLoop.execute(
        () ->
            log.readCommitted(
                previousIndex,
                committedIndex,
                maxBytes,
                part -> raftLoop.execute(() -> done.accept(part))));
  }

  /** Closes the log; resumes on the raft loop. */
  public Future<Void> close(boolean clean) {
    return onLogLoop(
        () -> {
          log.close(clean);
          return null;
        });
  }

  private <T> Future<T> onLogLoop(Supplier<@Nullable T> work) {
    Promise<T> promise = raftLoop.promise();
    logLoop.execute(() -> promise.tryComplete(work.get()));
    return promise.future();
  }
}

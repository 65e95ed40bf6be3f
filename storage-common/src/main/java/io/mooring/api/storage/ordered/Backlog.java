package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The queue of commits from the apply thread to the writer thread. It limits the bytes and log
 * entries that are committed but not yet durable. This is the only place where the apply thread
 * waits for the disk.
 */
final class Backlog {

  private static final int FLUSH_DIVISOR = 2;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition spaceFreed = lock.newCondition();
  private final Condition workAdded = lock.newCondition();

  private final long maxBytes;
  private final long maxEntries;
  private final long lingerNs;
  private final int batchReadyRows;
  private final long batchReadyBytes;

  /** Commits that the writer has not taken yet. */
  private final ArrayDeque<PendingCommit> waiting = new ArrayDeque<>();

  /** All commits that are not durable yet, oldest first, including those in {@link #waiting}. */
  private final ArrayDeque<NotDurable> notDurable = new ArrayDeque<>();

  private int waitingRows;
  private long waitingBytes;
  private long oldestWaitingNs;
  private long notDurableBytes;
  private long addedIndex;
  private long addedSequence;
  private long writtenSequence;
  private volatile long durableIndex;

  /** Bytes that the writer has taken since it was last told to flush. */
  private long unflushedBytes;

  private long flushedIndex;
  private boolean urgent;
  private boolean closing;

  /** Whether the apply thread is waiting in {@link #awaitMerged}. */
  private volatile boolean mergeAwaited;

  private volatile long settleRequests;
  private long settledRequests;

  private @Nullable EngineException failure;

  /** Runs one writer step on the calling thread. Null if the engine has its own writer thread. */
  private final @Nullable Runnable inlineWriter;

  private record NotDurable(long sequence, long appliedIndex, long heapBytes) {}

  /**
   * Creates an empty backlog.
   *
   * @param inlineWriter runs one writer step for an engine without a writer thread; null otherwise
   */
  Backlog(
      long maxBytes,
      long maxEntries,
      OrderedProfile profile,
      long durableIndex,
      @Nullable Runnable inlineWriter) {
    this.inlineWriter = inlineWriter;
    this.maxBytes = maxBytes;
    this.maxEntries = maxEntries;
    this.lingerNs = profile.lingerNs();
    this.batchReadyRows = Math.max(1, profile.transactionRows() / 2);
    this.batchReadyBytes = profile.transactionBytes() / 2;
    this.durableIndex = durableIndex;
    this.addedIndex = durableIndex;
    this.flushedIndex = durableIndex;
  }

  /** Adds a commit, blocking while the backlog is full. Apply thread only. */
  void add(PendingCommit commit) {
    lock.lock();
    try {
      while (failure == null && !notDurable.isEmpty() && isFull(commit)) {
        urgent = true;
        awaitWriter();
      }
      throwIfFailed();
      if (waiting.isEmpty()) {
        oldestWaitingNs = System.nanoTime();
      }
      waiting.add(commit);
      waitingRows += commit.rows();
      waitingBytes += commit.heapBytes();
      long index = commit.state().appliedIndex();
      notDurable.add(new NotDurable(commit.sequence(), index, commit.heapBytes()));
      notDurableBytes += commit.heapBytes();
      addedIndex = index;
      addedSequence = commit.sequence();
      if (waiting.size() == 1 || isBatchReady()) {
        workAdded.signal();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Wakes the writer and waits for it to make progress, or runs it inline if it has no thread. */
  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private void awaitWriter() {
    if (inlineWriter != null) {
      inlineWriter.run();
    } else {
      workAdded.signal();
      spaceFreed.awaitUninterruptibly();
    }
  }

  private boolean isFull(PendingCommit commit) {
    return notDurableBytes + commit.heapBytes() > maxBytes
        || commit.state().appliedIndex() - durableIndex > maxEntries;
  }

  private boolean isBatchReady() {
    return waitingRows >= batchReadyRows || waitingBytes >= batchReadyBytes;
  }

  /**
   * Takes the oldest commits, at least one if any are waiting. A commit with seeds is always taken
   * alone, because later commits may depend on rows that become visible only after its transaction.
   * Writer thread only.
   *
   * @param waitNs how long to wait for a commit, and for more commits to share its transaction; 0
   *     to return immediately
   * @return whether the store should start a flush now, because a thread is waiting or because half
   *     of the backlog limit has been written since the last flush began
   */
  boolean take(int maxRows, long maxTakenBytes, long waitNs, List<PendingCommit> taken) {
    lock.lock();
    try {
      if (waitNs > 0) {
        awaitWork(waitNs);
      }
      int rows = 0;
      long bytes = 0;
      while (!waiting.isEmpty()) {
        PendingCommit next = waiting.element();
        boolean fits = rows + next.rows() <= maxRows && bytes + next.heapBytes() <= maxTakenBytes;
        boolean hasSeeds = next.seeds().length > 0;
        if (!taken.isEmpty() && (!fits || hasSeeds)) {
          break;
        }
        taken.add(waiting.remove());
        rows += next.rows();
        bytes += next.heapBytes();
        if (hasSeeds) {
          break;
        }
      }
      waitingRows -= rows;
      waitingBytes -= bytes;
      unflushedBytes += bytes;
      boolean flushSoon =
          urgent
              || unflushedBytes > maxBytes / FLUSH_DIVISOR
              || addedIndex - flushedIndex > maxEntries / FLUSH_DIVISOR;
      if (flushSoon) {
        unflushedBytes = 0;
        flushedIndex = addedIndex;
      }
      if (waiting.isEmpty()) {
        urgent = false;
      }
      return flushSoon;
    } finally {
      lock.unlock();
    }
  }

  private void awaitWork(long waitNs) {
    long startNs = System.nanoTime();
    boolean interrupted = false;
    while (failure == null
        && !closing
        && !urgent
        && !mergeAwaited
        && pendingSettleRequest() == 0
        && !isBatchReady()) {
      long nowNs = System.nanoTime();
      long leftNs = waitNs - (nowNs - startNs);
      if (!waiting.isEmpty()) {
        leftNs = Math.min(leftNs, lingerNs - (nowNs - oldestWaitingNs));
      }
      if (leftNs <= 0) {
        break;
      }
      try {
        workAdded.awaitNanos(leftNs);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Records that the store contains all commits up to this sequence number. Writer thread only. */
  void markWritten(long sequence) {
    lock.lock();
    try {
      writtenSequence = sequence;
      spaceFreed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Records that all commits up to this sequence number would survive a crash. Called by the store.
   *
   * @return the applied index that is now durable
   */
  long markDurable(long sequence) {
    lock.lock();
    try {
      while (!notDurable.isEmpty() && notDurable.element().sequence() <= sequence) {
        NotDurable saved = notDurable.remove();
        notDurableBytes -= saved.heapBytes();
        durableIndex = Math.max(durableIndex, saved.appliedIndex());
      }
      spaceFreed.signalAll();
      return durableIndex;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the applied index of the newest commit that would survive a crash. */
  long durableIndex() {
    return durableIndex;
  }

  /** Blocks until the store contains every commit added so far. May be called on any thread. */
  void awaitWritten() {
    lock.lock();
    try {
      long targetSequence = addedSequence;
      while (failure == null && writtenSequence < targetSequence) {
        urgent = true;
        awaitWriter();
      }
      throwIfFailed();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Blocks until all commits are written and the overlay is within its limit. Apply thread only.
   */
  void awaitMerged() {
    awaitWritten();
    lock.lock();
    try {
      mergeAwaited = true;
      while (failure == null && mergeAwaited) {
        awaitWriter();
      }
      throwIfFailed();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Whether the writer must merge immediately instead of waiting for commits. Writer thread only.
   */
  boolean isMergeAwaited() {
    return mergeAwaited;
  }

  /** Signals that the overlay is within its limit. Writer thread only. */
  void markMerged() {
    lock.lock();
    try {
      mergeAwaited = false;
      spaceFreed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Blocks until all commits so far are merged and the history that they compacted has been
   * removed, as far as pins allow. Returns early if the engine closes. May be called on any thread.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // guarded by the lock
  void awaitMergedAndCompacted() {
    awaitWritten();
    lock.lock();
    try {
      long request = ++settleRequests;
      while (failure == null && !closing && settledRequests < request) {
        awaitWriter();
      }
      throwIfFailed();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the number of the latest {@link #awaitMergedAndCompacted} request, or 0 if none is
   * pending. Writer thread only.
   */
  long pendingSettleRequest() {
    long request = settleRequests;
    return request > settledRequests ? request : 0;
  }

  /**
   * Completes all {@link #awaitMergedAndCompacted} requests up to the given number. Writer thread
   * only.
   */
  void markSettled(long request) {
    lock.lock();
    try {
      settledRequests = request;
      spaceFreed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Fails the backlog, so that all waiting threads and later callers get an exception. */
  void fail(EngineException cause) {
    lock.lock();
    try {
      if (failure == null) {
        failure = cause;
      }
      spaceFreed.signalAll();
      workAdded.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Signals that no more commits will be added. The writer still writes the queued ones. */
  void close() {
    lock.lock();
    try {
      closing = true;
      spaceFreed.signalAll();
      workAdded.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Whether the writer can exit, because the backlog has failed or is closed and empty. */
  boolean isFinished() {
    lock.lock();
    try {
      return failure != null || (closing && waiting.isEmpty());
    } finally {
      lock.unlock();
    }
  }

  /** Throws the failure that stopped the writer, if any. */
  void checkNotFailed() {
    lock.lock();
    try {
      throwIfFailed();
    } finally {
      lock.unlock();
    }
  }

  private void throwIfFailed() {
    EngineException cause = failure;
    if (cause != null) {
      throw new EngineException(cause.kind(), String.valueOf(cause.getMessage()), cause);
    }
  }

  long notDurableBytes() {
    lock.lock();
    try {
      return notDurableBytes;
    } finally {
      lock.unlock();
    }
  }

  /** The part of {@link #notDurableBytes} that the writer has not taken yet. */
  long waitingBytes() {
    lock.lock();
    try {
      return waitingBytes;
    } finally {
      lock.unlock();
    }
  }

  int notDurableCommits() {
    lock.lock();
    try {
      return notDurable.size();
    } finally {
      lock.unlock();
    }
  }

  /**
   * A commit that is queued for the store.
   *
   * @param sequence the commit's number, counted since the engine was opened
   * @param seeds versions that are written only to {@code latest}, in key order
   * @param changes changes to append to the history, in revision order
   * @param tables small-table rows, in the order in which they were written
   * @param state the state after the commit
   * @param writtenBytes logical bytes written over the store's lifetime, including this commit
   * @param heapBytes how much the commit counts toward the backlog limit
   */
  @SuppressWarnings("ArrayRecordComponent") // never modified or compared
  record PendingCommit(
      long sequence,
      Row[] seeds,
      Row[] changes,
      TableRow[] tables,
      EngineState state,
      long writtenBytes,
      long heapBytes) {

    /** Returns the number of rows that this commit adds to the store transaction. */
    int rows() {
      return seeds.length + changes.length + tables.length;
    }
  }
}

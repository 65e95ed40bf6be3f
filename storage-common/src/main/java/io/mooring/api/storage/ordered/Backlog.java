package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The queue of commits between the apply thread and the writer thread. Its size in bytes and log
 * entries is limited until the commits are durable, so this is the one place where the apply thread
 * waits for the disk.
 */
final class Backlog {

  private static final int FLUSH_PART = 2;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition spaceFreed = lock.newCondition();
  private final Condition workAdded = lock.newCondition();

  private final long maxBytes;
  private final long maxEntries;
  private final long lingerNs;
  private final int readyRows;
  private final long readyBytes;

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

  /** What the writer has taken since it was last told to flush. */
  private long unflushedBytes;

  private long flushedIndex;
  private boolean urgent;
  private boolean closing;

  /** Whether the apply thread waits in {@link #awaitMerged}. */
  private volatile boolean mergeAwaited;

  private volatile long settleRequests;
  private long settledRequests;

  private @Nullable EngineException failure;

  /** Writes some commits; null if a thread of the engine does so. */
  private final @Nullable Runnable writing;

  private record NotDurable(long sequence, long appliedIndex, long heapBytes) {}

  /**
   * Creates an empty backlog.
   *
   * @param writing writes some commits, for an engine without a thread of its own; null otherwise
   */
  Backlog(
      long maxBytes,
      long maxEntries,
      OrderedProfile profile,
      long durableIndex,
      @Nullable Runnable writing) {
    this.writing = writing;
    this.maxBytes = maxBytes;
    this.maxEntries = maxEntries;
    this.lingerNs = profile.lingerNs();
    this.readyRows = Math.max(1, profile.transactionRows() / 2);
    this.readyBytes = profile.transactionBytes() / 2;
    this.durableIndex = durableIndex;
    this.addedIndex = durableIndex;
    this.flushedIndex = durableIndex;
  }

  /** Adds a commit. Waits while the backlog is full. Apply thread. */
  void add(PendingCommit commit) {
    lock.lock();
    try {
      while (failure == null && !notDurable.isEmpty() && full(commit)) {
        urgent = true;
        awaitWriter();
      }
      throwFailure();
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
      if (waiting.size() == 1 || batchReady()) {
        workAdded.signal();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Lets the writer continue and waits for its next result. */
  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private void awaitWriter() {
    if (writing != null) {
      writing.run();
    } else {
      workAdded.signal();
      spaceFreed.awaitUninterruptibly();
    }
  }

  private boolean full(PendingCommit commit) {
    return notDurableBytes + commit.heapBytes() > maxBytes
        || commit.state().appliedIndex() - durableIndex > maxEntries;
  }

  private boolean batchReady() {
    return waitingRows >= readyRows || waitingBytes >= readyBytes;
  }

  /**
   * Takes the oldest commits, at least one if any is waiting. A commit with seeds is always taken
   * alone, because later commits may depend on rows that are visible only after its transaction.
   * Writer thread.
   *
   * @param waitNs how long to wait for commits, and for more of them to share the transaction; 0
   *     not to wait
   * @return whether the store should start a flush now: a thread is waiting, or half of the limit
   *     has been written since the last one began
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
        boolean alone = next.seeds().length > 0;
        if (!taken.isEmpty() && (!fits || alone)) {
          break;
        }
        taken.add(waiting.remove());
        rows += next.rows();
        bytes += next.heapBytes();
        if (alone) {
          break;
        }
      }
      waitingRows -= rows;
      waitingBytes -= bytes;
      unflushedBytes += bytes;
      boolean flushSoon =
          urgent
              || unflushedBytes > maxBytes / FLUSH_PART
              || addedIndex - flushedIndex > maxEntries / FLUSH_PART;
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
        && settleRequest() == 0
        && !batchReady()) {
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

  /** The store contains all commits up to this one. Writer thread. */
  void written(long sequence) {
    lock.lock();
    try {
      writtenSequence = sequence;
      spaceFreed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * A crash would keep all commits up to this one. Called by the store.
   *
   * @return the applied index that is durable now
   */
  long durable(long sequence) {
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

  /** Applied index of the newest commit that a crash now would keep. */
  long durableIndex() {
    return durableIndex;
  }

  /** Blocks until the store contains everything added so far. Any thread. */
  void awaitWritten() {
    lock.lock();
    try {
      long wanted = addedSequence;
      while (failure == null && writtenSequence < wanted) {
        urgent = true;
        awaitWriter();
      }
      throwFailure();
    } finally {
      lock.unlock();
    }
  }

  /** Waits until all commits are written, and the overlay is within its limit. Apply thread. */
  void awaitMerged() {
    awaitWritten();
    lock.lock();
    try {
      mergeAwaited = true;
      while (failure == null && mergeAwaited) {
        awaitWriter();
      }
      throwFailure();
    } finally {
      lock.unlock();
    }
  }

  /** Whether the writer must merge without waiting for commits. Writer thread. */
  boolean mergeAwaited() {
    return mergeAwaited;
  }

  /** The overlay is within its limit. Writer thread. */
  void merged() {
    lock.lock();
    try {
      mergeAwaited = false;
      spaceFreed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until the commits so far are merged, and the history that they have compacted is removed
   * as far as pins allow. Returns early if the engine closes. Any thread.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // under the lock
  void awaitSettled() {
    awaitWritten();
    lock.lock();
    try {
      long request = ++settleRequests;
      while (failure == null && !closing && settledRequests < request) {
        awaitWriter();
      }
      throwFailure();
    } finally {
      lock.unlock();
    }
  }

  /** The number of the newest call of {@link #awaitSettled}; 0 if none waits. Writer thread. */
  long settleRequest() {
    long request = settleRequests;
    return request > settledRequests ? request : 0;
  }

  /** Ends the calls of {@link #awaitSettled} up to one. Writer thread. */
  void settled(long request) {
    lock.lock();
    try {
      settledRequests = request;
      spaceFreed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Makes all current and later calls of waiting threads fail. */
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

  /** No further commits will come. The writer finishes the waiting ones. */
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

  /** Whether the writer has no work left and can end. */
  boolean finished() {
    lock.lock();
    try {
      return failure != null || (closing && waiting.isEmpty());
    } finally {
      lock.unlock();
    }
  }

  /** Throws the fault that stopped the writer, if there is one. */
  void check() {
    lock.lock();
    try {
      throwFailure();
    } finally {
      lock.unlock();
    }
  }

  private void throwFailure() {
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
   * A commit on its way to the store.
   *
   * @param sequence number of the commit since the engine was opened
   * @param seeds versions that only {@code latest} receives, in key order
   * @param changes changes for the history, in revision order
   * @param tables rows of small tables, at most one for each key
   * @param state the state after the commit
   * @param writtenBytes logical bytes written in the whole life of the store, including this commit
   * @param heapBytes size of the commit in the limit of the backlog
   */
  @SuppressWarnings("ArrayRecordComponent") // frozen, and never compared
  record PendingCommit(
      long sequence,
      Row[] seeds,
      Row[] changes,
      TableRow[] tables,
      EngineState state,
      long writtenBytes,
      long heapBytes) {

    /** Number of rows that the store transaction will contain. */
    int rows() {
      return seeds.length + changes.length + tables.length;
    }
  }
}

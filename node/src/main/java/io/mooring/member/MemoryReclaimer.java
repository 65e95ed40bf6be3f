package io.mooring.member;

import io.mooring.base.LogThrottle;
import io.mooring.base.MemoryLedger;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.ClientShares.Resource;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disconnects clients when committed data needs the memory that they have borrowed, because the
 * member would otherwise run out of heap (G7).
 *
 * <p>Admission normally rejects such writes, but it ignores the clients of an unreachable member,
 * which may be permanently down. That member later receives the writes in the log or a Raft
 * snapshot, and cannot reject them. Thread-safe.
 */
final class MemoryReclaimer {

  private static final Logger LOG = LoggerFactory.getLogger(MemoryReclaimer.class);

  /** How long a batch's memory is withheld from clients, so that the engine can write the batch. */
  private static final long BATCH_RETENTION_NS = TimeUnit.SECONDS.toNanos(10);

  private static final long MAX_WAIT_NS = TimeUnit.SECONDS.toNanos(5);
  private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Clients lose 1/16 of their memory beyond the excess, so that a growing batch rarely waits. */
  private static final int MARGIN_DIVISOR = 16;

  /** The other members ignore this member's clients once it has been unreachable for this long. */
  private static final long ABSENCE_NS = TimeUnit.SECONDS.toNanos(10);

  /**
   * For this long after an absence, the growth of the data counts twice. Catching up fills the Raft
   * log's memory and the peer buffers at the same time as the store grows, and a member whose heap
   * is nearly full is too slow to close connections.
   */
  private static final long CATCH_UP_NS = TimeUnit.MINUTES.toNanos(1);

  private static final long NEVER = Long.MIN_VALUE;

  private record Batch(long heapBytes, long grewAtNs) {}

  private static final Batch NO_BATCH = new Batch(0, 0);

  private final ClientShares shares;
  private final LongConsumer closeLargest;
  private final LongSupplier tableBytes;
  private final LongSupplier clockNs;
  private final LogThrottle warningThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(1));
  private final AtomicReference<Batch> largestBatch = new AtomicReference<>(NO_BATCH);

  // Written only by check().
  private long leaderSeenNs = NEVER;
  private long catchUpEndsNs;
  private volatile boolean catchingUp;

  /** What clients could afford when the member last had a leader and was not catching up. */
  private volatile long affordableBeforeBytes;

  /**
   * Creates a reclaimer.
   *
   * @param closeLargest closes the connections that hold at least this much memory
   * @param tableBytes measures the revision memory that leases, users and roles are using
   */
  MemoryReclaimer(
      ClientShares shares,
      LongConsumer closeLargest,
      LongSupplier tableBytes,
      LongSupplier clockNs) {
    this.shares = shares;
    this.closeLargest = closeLargest;
    this.tableBytes = tableBytes;
    this.clockNs = clockNs;
    this.catchUpEndsNs = clockNs.getAsLong();
  }

  /**
   * Makes room for an engine's open batch, which can grow faster than {@link #check} runs. Blocks
   * until the disconnected clients have released their memory, or for a few seconds at most.
   */
  void makeRoom(long batchBytes) {
    long beganNs = clockNs.getAsLong();
    largestBatch.updateAndGet(
        old -> batchBytes >= old.heapBytes ? new Batch(batchBytes, beganNs) : old);
    while (disconnectExcess(batchBytes) && clockNs.getAsLong() - beganNs < MAX_WAIT_NS) {
      LockSupport.parkNanos(POLL_INTERVAL_NS);
    }
  }

  /** Returns the size of the largest recent batch, which clients must not borrow again yet. */
  long batchBytes() {
    return Objects.requireNonNull(largestBatch.get()).heapBytes;
  }

  /**
   * Makes room for data that grows gradually: leases, users, roles and a heap-resident store.
   * Called several times per second, from one thread; never blocks.
   */
  void check(boolean hasLeader) {
    long nowNs = clockNs.getAsLong();
    if (hasLeader) {
      if (leaderSeenNs != NEVER && nowNs - leaderSeenNs > ABSENCE_NS) {
        catchUpEndsNs = nowNs + CATCH_UP_NS;
      }
      leaderSeenNs = nowNs;
    }
    catchingUp = nowNs - catchUpEndsNs < 0;
    if (hasLeader && !catchingUp) {
      affordableBeforeBytes = shares.ledger().affordableLastingBytes(tableBytes.getAsLong());
    }
    largestBatch.updateAndGet(old -> nowNs - old.grewAtNs < BATCH_RETENTION_NS ? old : NO_BATCH);
    disconnectExcess(0);
  }

  /** Returns whether clients were holding too much memory. */
  private boolean disconnectExcess(long batchBytes) {
    MemoryLedger ledger = shares.ledger();
    long revisionBytes = tableBytes.getAsLong() + batchBytes;
    if (catchingUp) {
      long growthBytes = affordableBeforeBytes - ledger.affordableLastingBytes(revisionBytes);
      revisionBytes += Math.max(0, growthBytes);
    }
    long excessBytes = shares.excessBytes(revisionBytes);
    if (excessBytes == 0) {
      return false;
    }
    long heldBytes = shares.totalUsage(Resource.MEMORY);
    if (warningThrottle.tryAcquire(clockNs.getAsLong())) {
      LOG.warn(
          "disconnecting the clients that use the most memory, because committed writes need it;"
              + " clients are using {} MiB, and the largest consumer is {}. Increase the heap",
          heldBytes >> 20,
          shares.largestHolder(Resource.MEMORY));
    }
    // Otherwise the clients would reconnect, borrow the memory again, and be disconnected again.
    long affordableBytes = ledger.affordableLastingBytes(revisionBytes);
    ledger.reducePromise(affordableBytes - affordableBytes / MARGIN_DIVISOR);
    closeLargest.accept(excessBytes + heldBytes / MARGIN_DIVISOR);
    return true;
  }
}

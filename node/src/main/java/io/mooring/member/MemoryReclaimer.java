package io.mooring.member;

import io.mooring.base.LogThrottle;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.net.http.ClientConnections;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disconnects clients when committed data needs the memory that they have borrowed, because the
 * member would otherwise run out of heap (G7).
 *
 * <p>Admission normally rejects such writes, but it ignores the clients of an unreachable member,
 * which may be down for good. That member later receives the writes in the log or a Raft snapshot,
 * and cannot reject them. Thread-safe.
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
   * For this long after an absence, clients must also leave 1/8 of the heap free. Catching up fills
   * the Raft log's memory and the peer buffers at the same time as the store grows, and a member
   * whose heap is nearly full is too slow to close connections.
   */
  private static final long CATCH_UP_NS = TimeUnit.MINUTES.toNanos(1);

  private static final int CATCH_UP_HEAP_DIVISOR = 8;

  private static final long NEVER = Long.MIN_VALUE;

  private record Batch(long heapBytes, long grewAtNs) {}

  private static final Batch NO_BATCH = new Batch(0, 0);

  private final ClientShares shares;
  private final ClientConnections connections;
  private final LongSupplier tableBytes;
  private final LogThrottle warningThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(1));
  private final AtomicReference<Batch> largestBatch = new AtomicReference<>(NO_BATCH);

  // Written only by check().
  private long leaderSeenNs = NEVER;
  private long catchUpEndsNs = System.nanoTime();
  private volatile long catchUpBytes;

  /**
   * Creates a reclaimer.
   *
   * @param tableBytes measures the revision memory that leases, users and roles are using
   */
  MemoryReclaimer(ClientShares shares, ClientConnections connections, LongSupplier tableBytes) {
    this.shares = shares;
    this.connections = connections;
    this.tableBytes = tableBytes;
  }

  /**
   * Makes room for an engine's open batch, which can grow faster than {@link #check} runs. Blocks
   * until the disconnected clients have released their memory, or for a few seconds at most.
   */
  void makeRoom(long batchBytes) {
    long beganNs = System.nanoTime();
    largestBatch.updateAndGet(
        old -> batchBytes >= old.heapBytes ? new Batch(batchBytes, beganNs) : old);
    while (disconnectExcess(batchBytes) && System.nanoTime() - beganNs < MAX_WAIT_NS) {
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
    long nowNs = System.nanoTime();
    if (hasLeader) {
      if (leaderSeenNs != NEVER && nowNs - leaderSeenNs > ABSENCE_NS) {
        catchUpEndsNs = nowNs + CATCH_UP_NS;
      }
      leaderSeenNs = nowNs;
    }
    catchUpBytes =
        nowNs - catchUpEndsNs < 0 ? shares.ledger().totalBytes() / CATCH_UP_HEAP_DIVISOR : 0;
    largestBatch.updateAndGet(old -> nowNs - old.grewAtNs < BATCH_RETENTION_NS ? old : NO_BATCH);
    disconnectExcess(0);
  }

  /** Returns whether clients were holding too much memory. */
  private boolean disconnectExcess(long batchBytes) {
    long excessBytes = shares.excessBytes(tableBytes.getAsLong() + batchBytes + catchUpBytes);
    if (excessBytes == 0) {
      return false;
    }
    long heldBytes = shares.totalUsage(Resource.MEMORY);
    if (warningThrottle.tryAcquire(System.nanoTime())) {
      LOG.warn(
          "disconnecting the clients that use the most memory, because committed writes need it;"
              + " clients are using {} MiB, and the largest consumer is {}. Increase the heap",
          heldBytes >> 20,
          shares.largestHolder(Resource.MEMORY));
    }
    connections.closeLargest(excessBytes + heldBytes / MARGIN_DIVISOR);
    return true;
  }
}

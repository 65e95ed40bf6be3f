package io.mooring.admission;

import io.mooring.admission.ClusterCapacity.ClusterLimits;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.machine.CommandFootprint;
import io.mooring.machine.View;
import io.mooring.machine.lease.LeaseRows;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number of keys per lease, by tracking the leases that are full. An expiry cannot be
 * rejected, so a lease must stay small enough for the heap to delete all its keys in one revision.
 * Leases do not count their keys, and puts must stay cheap, so a put's lease is measured only at
 * random intervals, or if it was full last time.
 *
 * <p>A lease is full at 7/8 of the heap limit for one revision. That leaves 1/32 for the keys in
 * flight in all members' {@link LeaseWindow}s, and the rest for a late measurement. Each member has
 * to detect a full lease independently, so both allowances are divided among the members. Any
 * thread.
 */
final class LeaseSizeLimit {

  /** Average number of measurements while a lease grows from empty to the limit. */
  private static final int SAMPLES_PER_LIMIT = 64;

  /**
   * All members' {@link LeaseWindow}s together hold at most 1/32 of the heap limit for one
   * revision.
   */
  private static final int WINDOW_DIVISOR = 32;

  /** A lease counts as large at 1/4 of the heap limit for one revision. */
  private static final int LARGE_DIVISOR = 4;

  /** Delay before a full lease is measured again, in case its keys have been deleted. */
  private static final long RECHECK_NS = TimeUnit.SECONDS.toNanos(1);

  /** When each full lease was last measured, by lease ID. */
  private final Map<Long, Long> fullLeaseMeasuredAtNs = new ConcurrentHashMap<>();

  /** The leases that were large when they were last measured. */
  private final Set<Long> largeLeaseIds = ConcurrentHashMap.newKeySet();

  /** Returns the heap cost at which a lease is full. */
  static long fullThresholdBytes(ClusterLimits limits) {
    return limits.maxRevisionHeapBytes() - limits.maxRevisionHeapBytes() / 8;
  }

  /** Returns the heap cost at which a lease is large. */
  static long largeThresholdBytes(ClusterLimits limits) {
    return limits.maxRevisionHeapBytes() / LARGE_DIVISOR;
  }

  /** Returns the size of one member's {@link LeaseWindow}. */
  static long windowBytes(ClusterLimits limits, int memberCount) {
    return limits.maxRevisionHeapBytes() / WINDOW_DIVISOR / memberCount;
  }

  /**
   * Returns how much of the {@link LeaseWindow} the puts occupy. A few keys on small leases occupy
   * none, because they cannot fill a lease before a measurement finds that it is large.
   */
  long bytesInWindow(List<PutRequest> puts, ClusterLimits limits) {
    boolean hasManyPuts = puts.size() > CommandFootprint.PRE_RESERVED_OPERATIONS;
    if (!limits.limitsDeletes() || (!hasManyPuts && largeLeaseIds.isEmpty())) {
      return 0;
    }
    long bytes = 0;
    for (PutRequest put : puts) {
      if (put.getLease() != 0 && (hasManyPuts || largeLeaseIds.contains(put.getLease()))) {
        bytes += CostEstimate.deleteHeapBytes(put.getKey().size(), true);
      }
    }
    return bytes;
  }

  /**
   * Returns whether to measure the leases of these puts. Each key is sampled with a probability
   * proportional to its cost, so all leases are sampled equally, however the puts are distributed
   * across loops and members.
   */
  boolean shouldMeasure(
      List<PutRequest> puts, ClusterLimits limits, int memberCount, Random random) {
    long bytes = 0;
    for (int i = 0; i < puts.size(); i++) {
      PutRequest put = puts.get(i);
      if (put.getLease() != 0) {
        if (!fullLeaseMeasuredAtNs.isEmpty() && fullLeaseMeasuredAtNs.containsKey(put.getLease())) {
          return true;
        }
        bytes += CostEstimate.deleteHeapBytes(put.getKey().size(), true);
      }
    }
    return bytes > 0
        && limits.limitsDeletes()
        && random.nextDouble() * limits.maxRevisionHeapBytes()
            < (double) bytes * SAMPLES_PER_LIMIT * memberCount;
  }

  /**
   * Returns the ID of a full lease to which one of the puts would add a key, or 0 if there is none.
   * Blocks.
   */
  long findFullLease(
      List<PutRequest> puts, View view, Snapshot snapshot, ClusterLimits limits, long nowNs) {
    fullLeaseMeasuredAtNs.keySet().removeIf(id -> !view.leases().contains(id));
    largeLeaseIds.removeIf(id -> !view.leases().contains(id));
    Set<Long> checked = new HashSet<>();
    for (PutRequest put : puts) {
      long id = put.getLease();
      if (id != 0
          && !isAttached(snapshot, put)
          && checked.add(id)
          && isFull(snapshot, id, limits, nowNs)) {
        return id;
      }
    }
    return 0;
  }

  private static boolean isAttached(Snapshot snapshot, PutRequest put) {
    byte[] row = LeaseRows.attachment(put.getLease(), put.getKey().toByteArray());
    return snapshot.tableGet(Table.LEASE_KEY, row) != null;
  }

  private boolean isFull(Snapshot snapshot, long leaseId, ClusterLimits limits, long nowNs) {
    Long lastNs = fullLeaseMeasuredAtNs.get(leaseId);
    if (lastNs != null && nowNs - lastNs < RECHECK_NS) {
      return true;
    }
    fullLeaseMeasuredAtNs.replace(leaseId, nowNs); // keeps concurrent puts from measuring it too
    CostEstimate lease =
        new CostEstimate(snapshot, limits, fullThresholdBytes(limits), ClusterCapacity.UNLIMITED)
            .addLease(leaseId);
    if (lease.heapBytes() >= largeThresholdBytes(limits)) {
      largeLeaseIds.add(leaseId);
    } else {
      largeLeaseIds.remove(leaseId);
    }
    boolean full = lease.exceedsHeap();
    fullLeaseMeasuredAtNs.compute(leaseId, (id, old) -> full ? Long.valueOf(nowNs) : null);
    return full;
  }
}

package io.mooring.admission;

import io.mooring.admission.ClusterCapacity.Smallest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.machine.Footprint;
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
final class FullLeases {

  /** Average number of measurements while a lease grows from empty to the limit. */
  private static final int SAMPLES = 64;

  /** All members' windows together hold the revision limit divided by this. */
  private static final int WINDOW_PART = 32;

  /** A lease is large once it reaches the revision limit divided by this. */
  private static final int LARGE_PART = 4;

  /** Delay before a full lease is measured again, in case its keys have been deleted. */
  private static final long VERDICT_NS = TimeUnit.SECONDS.toNanos(1);

  /** When each full lease was last measured, by lease ID. */
  private final Map<Long, Long> measuredNs = new ConcurrentHashMap<>();

  /** The leases that were large when they were last measured. */
  private final Set<Long> large = ConcurrentHashMap.newKeySet();

  /** Returns the heap cost at which a lease is full. */
  static long limitBytes(Smallest smallest) {
    return smallest.revisionBytes() - smallest.revisionBytes() / 8;
  }

  /** Returns the heap cost at which a lease is large. */
  static long largeBytes(Smallest smallest) {
    return smallest.revisionBytes() / LARGE_PART;
  }

  /** Returns the size of one member's {@link LeaseWindow}. */
  static long windowBytes(Smallest smallest, int memberCount) {
    return smallest.revisionBytes() / WINDOW_PART / memberCount;
  }

  /**
   * Returns how much of the {@link LeaseWindow} the puts occupy. A few keys on small leases occupy
   * none, because they cannot fill a lease before a measurement finds that it is large.
   */
  long bytesInWindow(List<PutRequest> puts, Smallest smallest) {
    boolean many = puts.size() > Footprint.FREE_OPERATIONS;
    if (!smallest.limitsDeletes() || (!many && large.isEmpty())) {
      return 0;
    }
    long bytes = 0;
    for (PutRequest put : puts) {
      if (put.getLease() != 0 && (many || large.contains(put.getLease()))) {
        bytes += Estimate.heapOfDelete(put.getKey().size(), true);
      }
    }
    return bytes;
  }

  /**
   * Returns whether to measure the leases of these puts. Each key is sampled with a probability
   * proportional to its cost, so all leases are sampled equally, however the puts are distributed
   * across loops and members.
   */
  boolean isDue(List<PutRequest> puts, Smallest smallest, int memberCount, Random random) {
    long bytes = 0;
    for (int i = 0; i < puts.size(); i++) {
      PutRequest put = puts.get(i);
      if (put.getLease() != 0) {
        if (!measuredNs.isEmpty() && measuredNs.containsKey(put.getLease())) {
          return true;
        }
        bytes += Estimate.heapOfDelete(put.getKey().size(), true);
      }
    }
    return bytes > 0
        && smallest.limitsDeletes()
        && random.nextDouble() * smallest.revisionBytes() < (double) bytes * SAMPLES * memberCount;
  }

  /**
   * Returns the ID of a full lease to which one of the puts would add a key, or 0 if there is none.
   * Blocks.
   */
  long find(List<PutRequest> puts, View view, Snapshot snapshot, Smallest smallest, long nowNs) {
    measuredNs.keySet().removeIf(id -> !view.leases().contains(id));
    large.removeIf(id -> !view.leases().contains(id));
    Set<Long> checked = new HashSet<>();
    for (PutRequest put : puts) {
      long id = put.getLease();
      if (id != 0
          && !isAttached(snapshot, put)
          && checked.add(id)
          && isFull(snapshot, id, smallest, nowNs)) {
        return id;
      }
    }
    return 0;
  }

  private static boolean isAttached(Snapshot snapshot, PutRequest put) {
    byte[] row = LeaseRows.attachment(put.getLease(), put.getKey().toByteArray());
    return snapshot.tableGet(Table.LEASE_KEY, row) != null;
  }

  private boolean isFull(Snapshot snapshot, long leaseId, Smallest smallest, long nowNs) {
    Long lastNs = measuredNs.get(leaseId);
    if (lastNs != null && nowNs - lastNs < VERDICT_NS) {
      return true;
    }
    measuredNs.replace(leaseId, nowNs); // keeps concurrent puts from measuring it too
    Estimate lease =
        new Estimate(snapshot, smallest, limitBytes(smallest), ClusterCapacity.UNLIMITED)
            .addLease(leaseId);
    if (lease.heapBytes() >= largeBytes(smallest)) {
      large.add(leaseId);
    } else {
      large.remove(leaseId);
    }
    boolean full = lease.exceedsHeap();
    measuredNs.compute(leaseId, (id, old) -> full ? Long.valueOf(nowNs) : null);
    return full;
  }
}

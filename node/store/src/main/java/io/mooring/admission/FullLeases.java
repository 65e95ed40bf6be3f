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
 * The leases that may get no further keys. An expiry cannot be refused, so a lease must stay below
 * what the heap can delete at once. Leases do not count their keys, and puts must stay cheap;
 * therefore the lease of a put is measured only at random intervals, or if it was full.
 *
 * <p>A lease is full 1/8 below the limit of a revision. That leaves 1/32 for the keys that are
 * under way in the {@link LeaseWindow}s of all members, and the rest for a measurement that comes
 * late. Each member must find out by itself, so the members divide both among them. Any thread.
 */
final class FullLeases {

  /** Mean number of measurements while a lease grows from nothing to the limit. */
  private static final int SAMPLES = 64;

  /** The windows of all members together hold this part of the limit of a revision. */
  private static final int WINDOW_PART = 32;

  /** A lease is large from this part of the limit of a revision on. */
  private static final int LARGE_PART = 4;

  /** Time after which a full lease is measured again; its keys may have been deleted. */
  private static final long VERDICT_NS = TimeUnit.SECONDS.toNanos(1);

  /** When each full lease was measured, by its id. */
  private final Map<Long, Long> measuredNs = new ConcurrentHashMap<>();

  /** The leases that were large when they were last measured. */
  private final Set<Long> large = ConcurrentHashMap.newKeySet();

  /** Returns the heap from which on a lease is full. */
  static long limitBytes(Smallest smallest) {
    return smallest.revisionBytes() - smallest.revisionBytes() / 8;
  }

  /** Returns the heap from which on a lease is large. */
  static long largeBytes(Smallest smallest) {
    return smallest.revisionBytes() / LARGE_PART;
  }

  /** Returns the size of one member's {@link LeaseWindow}. */
  static long windowBytes(Smallest smallest, int memberCount) {
    return smallest.revisionBytes() / WINDOW_PART / memberCount;
  }

  /**
   * Returns what some puts take of the {@link LeaseWindow}. That is nothing for a few keys on small
   * leases, which cannot fill a lease before a measurement finds it large.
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
   * Returns whether to measure the leases of some puts. Each key has a chance in proportion to its
   * cost, so that all leases are sampled alike, however loops and members share the puts.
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

  /** Returns a full lease to which one of the puts would add a key, or 0. Blocks. */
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
    measuredNs.replace(leaseId, nowNs); // so that other puts do not measure it too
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

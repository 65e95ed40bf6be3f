package io.mooring.admission;

import io.mooring.admission.ClusterCapacity.Smallest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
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
 * therefore the lease of a put is measured only at random intervals, or if it was full. Any thread.
 */
final class FullLeases {

  /** Mean number of measurements while a lease grows from nothing to the limit. */
  private static final int SAMPLES = 64;

  /** Time after which a full lease is measured again; its keys may have been deleted. */
  private static final long VERDICT_NS = TimeUnit.SECONDS.toNanos(1);

  /** When each full lease was measured, by its id. */
  private final Map<Long, Long> measuredNs = new ConcurrentHashMap<>();

  /** A lease is full 1/8 below the limit of a revision, since a measurement may come late. */
  static long limitBytes(Smallest smallest) {
    return smallest.revisionBytes() - smallest.revisionBytes() / 8;
  }

  /**
   * Returns whether to measure the leases of some puts. Each key has a chance in proportion to its
   * cost, so that all leases are sampled alike, however loops and members share the puts.
   */
  boolean isDue(List<PutRequest> puts, Smallest smallest, Random random) {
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
        && random.nextDouble() * smallest.revisionBytes() < (double) bytes * SAMPLES;
  }

  /** Returns a full lease to which one of the puts would add a key, or 0. Blocks. */
  long find(List<PutRequest> puts, View view, Snapshot snapshot, Smallest smallest, long nowNs) {
    measuredNs.keySet().removeIf(id -> !view.leases().contains(id));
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
    boolean full =
        new Estimate(snapshot, smallest, limitBytes(smallest), ClusterCapacity.UNLIMITED)
            .addLease(leaseId)
            .exceedsHeap();
    measuredNs.compute(leaseId, (id, old) -> full ? Long.valueOf(nowNs) : null);
    return full;
  }
}

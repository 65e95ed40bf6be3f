package io.mooring.service.call;

import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Remembers, for each lease, the permissions that last allowed writing all of its keys, so that a
 * renewal need not read the keys from storage. Thread-safe.
 *
 * <p>The entry of an existing lease is never evicted. Instead, each insertion checks the next few
 * entries in rotation and drops those of revoked leases, which keeps the size below twice the
 * highest number of leases. An entry takes about 120 bytes of heap.
 */
public final class RenewalCache {

  private static final int SWEEP_ENTRIES = 3;

  private record Entry(long grantIndex, long keysVersion, Object permissions) {}

  private final Map<Long, Entry> entries = new ConcurrentHashMap<>();

  /** Contains each key of {@link #entries} once. */
  private final Queue<Long> sweepOrder = new ConcurrentLinkedQueue<>();

  /** Returns whether these permissions have passed the check for this version of the keys. */
  boolean contains(Lease lease, Object permissions) {
    Entry entry = entries.get(lease.id());
    return entry != null
        && entry.grantIndex == lease.grantIndex()
        && entry.keysVersion == lease.keysVersion()
        && entry.permissions.equals(permissions);
  }

  /**
   * Records a successful check.
   *
   * @param lease the lease from a view that is no newer than the keys that were checked
   * @param permissions the {@link Authorizer#permissionsToken} in the same view
   * @param existing the leases in the latest view
   */
  void add(Lease lease, Object permissions, LeaseTable existing) {
    Long id = lease.id(); // One boxed value for both collections.
    if (entries.put(id, new Entry(lease.grantIndex(), lease.keysVersion(), permissions)) == null) {
      sweepOrder.add(id);
    }
    for (int i = 0; i < SWEEP_ENTRIES; i++) {
      Long next = sweepOrder.poll();
      if (next == null) {
        return;
      }
      if (existing.contains(next)) {
        sweepOrder.add(next);
      } else {
        entries.remove(next);
      }
    }
  }

  int size() {
    return entries.size();
  }
}

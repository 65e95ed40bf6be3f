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
 * <p>The cache key is the {@link Lease} itself, which changes when a key is attached or the lease
 * ID is reused. The lease table already holds that object, so an entry adds only about 50 bytes,
 * which fit in the heap that {@code TableLimits} charges per lease.
 *
 * <p>The entry of a current lease is never evicted. Instead, each insertion checks the next few
 * entries in rotation and drops those whose lease has changed or been revoked.
 */
public final class RenewalCache {

  /**
   * Entries checked per insertion. Keeps outdated entries, which retain their {@link Lease}
   * objects, to about 1/8 of the cache.
   */
  private static final int SWEEP_ENTRIES = 8;

  private final Map<Lease, Object> entries = new ConcurrentHashMap<>();

  /** Contains each key of {@link #entries} once. */
  private final Queue<Lease> sweepOrder = new ConcurrentLinkedQueue<>();

  /** Returns whether these permissions have passed the check for this version of the lease. */
  boolean contains(Lease lease, Object permissions) {
    return permissions.equals(entries.get(lease));
  }

  /**
   * Records a successful check.
   *
   * @param lease the lease from a view that is no newer than the keys that were checked
   * @param permissions the {@link Authorizer#permissionsToken} in the same view
   * @param existing the leases in the latest view
   */
  @SuppressWarnings("ReferenceEquality") // After a restore, an equal lease is a redundant copy.
  void add(Lease lease, Object permissions, LeaseTable existing) {
    if (entries.put(lease, permissions) == null) {
      sweepOrder.add(lease);
    }
    for (int i = 0; i < SWEEP_ENTRIES; i++) {
      Lease next = sweepOrder.poll();
      if (next == null) {
        return;
      }
      if (existing.get(next.id()) == next) {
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

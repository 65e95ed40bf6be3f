package io.mooring.service.call;

import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import it.unimi.dsi.fastutil.longs.Long2ObjectLinkedOpenHashMap;

/**
 * Remembers, for each lease, the permissions that last allowed writing all of its keys, so that a
 * renewal need not read the keys from storage. Thread-safe.
 *
 * <p>The entry of an existing lease is never evicted. Instead, each insertion checks the next few
 * entries in rotation and drops those of revoked leases, which keeps the size below twice the
 * highest number of leases.
 */
public final class RenewalCache {

  private static final int SWEEP_ENTRIES = 3;

  private record Entry(long grantIndex, long keysVersion, Object permissions) {}

  private final Long2ObjectLinkedOpenHashMap<Entry> entries = new Long2ObjectLinkedOpenHashMap<>();

  /** Returns whether these permissions have passed the check for this version of the keys. */
  synchronized boolean contains(Lease lease, Object permissions) {
    Entry entry = entries.get(lease.id());
    return entry != null
        && entry.grantIndex == lease.grantIndex()
        && entry.keysVersion == lease.keysVersion()
        && entry.permissions.equals(permissions);
  }

  /**
   * Records a successful check.
   *
   * @param lease from a view that is no newer than the keys that were checked
   * @param permissions {@link Authorizer#permissionsToken} in the same view
   * @param existing the leases of the newest view
   */
  synchronized void add(Lease lease, Object permissions, LeaseTable existing) {
    entries.put(lease.id(), new Entry(lease.grantIndex(), lease.keysVersion(), permissions));
    for (int i = 0; i < SWEEP_ENTRIES && !entries.isEmpty(); i++) {
      long id = entries.firstLongKey();
      if (existing.contains(id)) {
        entries.getAndMoveToLast(id);
      } else {
        entries.removeFirst();
      }
    }
  }

  synchronized int size() {
    return entries.size();
  }
}

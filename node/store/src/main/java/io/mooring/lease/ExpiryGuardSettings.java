package io.mooring.lease;

import io.mooring.outage.OutageHistory;

/**
 * The settings and dependencies of the expiry guard. By default it covers only registered
 * instances, because other etcd clients rely on their TTLs.
 *
 * @param percent the percentage of all regularly renewed leases that may expire together; 0 if only
 *     prefixes are guarded
 * @param minLeases the number of leases that may always expire together, regardless of the
 *     percentage
 * @param keys finds locks, and keys under the guarded prefixes
 * @param outages the member's outage history, which {@link LeaseExpiry} keeps up to date
 */
public record ExpiryGuardSettings(
    int percent, int minLeases, LeaseKeys keys, OutageHistory outages) {

  /**
   * The {@code minLeases} that a server uses. In a cluster with fewer leases, only the failure
   * ratio of a guarded prefix can trigger a deferral, not the ratio of all leases.
   */
  public static final int MIN_LEASES = 1_000;
}

package io.mooring.lease;

import io.mooring.outage.Outages;

/**
 * What the lease clock needs to hold leases.
 *
 * @param percent share of all regularly renewed leases that may be lost together; 0 if only
 *     prefixes are guarded
 * @param minLeases number of leases that may be lost together whatever their share is
 * @param keys finds locks, and the keys under the guarded prefixes
 * @param outages the member's record, which the lease clock keeps up to date
 */
public record GuardSettings(int percent, int minLeases, LeaseKeys keys, Outages outages) {

  /** A server's {@code minLeases}. Small clusters need prefixes for the guard to hold anything. */
  public static final int MIN_LEASES = 1_000;
}

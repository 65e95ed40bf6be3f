package io.mooring.lease;

import org.jspecify.annotations.Nullable;

/**
 * Settings of the expiry guard.
 *
 * @param percent share of all regularly renewed leases that may be lost together; 0 if only
 *     prefixes are guarded
 * @param minLeases number of leases that may be lost together whatever their share is
 * @param keys finds locks, and the keys under the guarded prefixes
 * @param outages those after which relayed leases get a grace; null for no grace
 */
public record GuardSettings(int percent, int minLeases, LeaseKeys keys, @Nullable Outages outages) {

  /** Creates settings without a grace after outages. */
  public GuardSettings(int percent, int minLeases, LeaseKeys keys) {
    this(percent, minLeases, keys, null);
  }

  /** Returns a server's settings. Small clusters need prefixes for the guard to hold anything. */
  public static GuardSettings of(int percent, LeaseKeys keys) {
    return new GuardSettings(percent, 1_000, keys);
  }

  /** Returns these settings with a grace after outages. */
  public GuardSettings withGraceAfter(Outages observed) {
    return new GuardSettings(percent, minLeases, keys, observed);
  }
}

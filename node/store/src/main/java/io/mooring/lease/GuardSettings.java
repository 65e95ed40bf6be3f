package io.mooring.lease;

/**
 * Settings of the expiry guard.
 *
 * @param percent share of all regularly renewed leases that may be lost together; 0 if only
 *     prefixes are guarded
 * @param minLeases number of leases that may be lost together whatever their share is
 * @param keys finds locks, and the keys under the guarded prefixes
 */
public record GuardSettings(int percent, int minLeases, LeaseKeys keys) {

  /** Returns a server's settings. Small clusters need prefixes for the guard to hold anything. */
  public static GuardSettings of(int percent, LeaseKeys keys) {
    return new GuardSettings(percent, 1_000, keys);
  }
}

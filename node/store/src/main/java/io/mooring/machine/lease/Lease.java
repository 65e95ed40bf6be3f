package io.mooring.machine.lease;

/**
 * A granted lease.
 *
 * @param id any number except 0
 * @param ttlSeconds the granted TTL, at least 1
 * @param remainingSeconds the remaining TTL at the last checkpoint; 0 if there was none since the
 *     grant or the last renewal, and the whole TTL counts
 * @param grantIndex log index of its grant, which distinguishes it from other leases with the same
 *     id
 */
public record Lease(long id, long ttlSeconds, long remainingSeconds, long grantIndex) {

  /** Returns this lease with another remaining TTL. */
  public Lease withRemaining(long seconds) {
    return new Lease(id, ttlSeconds, seconds, grantIndex);
  }

  /** Returns the TTL with which a new leader starts the lease. */
  public long effectiveSeconds() {
    return remainingSeconds > 0 ? remainingSeconds : ttlSeconds;
  }
}

package io.mooring.machine.lease;

/**
 * A granted lease.
 *
 * @param id never 0
 * @param ttlSeconds the granted TTL, at least 1
 * @param remainingSeconds the remaining TTL at the last checkpoint, or 0 if there has been none
 *     since the grant or the last renewal, in which case the full TTL applies
 * @param grantIndex the log index of the grant, which distinguishes leases that reuse an ID
 * @param keysVersion increases whenever a key is attached. It is not stored, so it restarts at 0
 *     when the state machine is restored, and can differ between members
 * @param owner the user who granted the lease, or empty if that is unknown. It is not stored
 *     either, so applying a command must never depend on it
 */
public record Lease(
    long id,
    long ttlSeconds,
    long remainingSeconds,
    long grantIndex,
    long keysVersion,
    String owner) {

  /** Creates a lease that has just been granted or loaded, with an unknown owner. */
  public Lease(long id, long ttlSeconds, long remainingSeconds, long grantIndex) {
    this(id, ttlSeconds, remainingSeconds, grantIndex, 0, "");
  }

  /** Returns a copy with a different remaining TTL. */
  public Lease withRemaining(long seconds) {
    return new Lease(id, ttlSeconds, seconds, grantIndex, keysVersion, owner);
  }

  /** Returns a copy with a different owner. */
  public Lease withOwner(String user) {
    return new Lease(id, ttlSeconds, remainingSeconds, grantIndex, keysVersion, user);
  }

  /** Returns a copy with {@link #keysVersion} incremented. */
  public Lease withKeyAttached() {
    return new Lease(id, ttlSeconds, remainingSeconds, grantIndex, keysVersion + 1, owner);
  }

  /** Returns the TTL with which a new leader starts the lease. */
  public long effectiveSeconds() {
    return remainingSeconds > 0 ? remainingSeconds : ttlSeconds;
  }
}

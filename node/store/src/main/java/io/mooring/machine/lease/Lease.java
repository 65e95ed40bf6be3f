package io.mooring.machine.lease;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A granted lease. Its replicated fields are immutable. It also remembers the last permission check
 * that its keys passed on this member, so that renewals need not read them from storage.
 */
public final class Lease {

  private final long id;
  private final long ttlSeconds;
  private final long remainingSeconds;
  private final long grantIndex;

  /** Not replicated, stored or compared. */
  private volatile @Nullable Object writableBy;

  /** Creates a lease whose keys have not been checked. */
  public Lease(long id, long ttlSeconds, long remainingSeconds, long grantIndex) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.remainingSeconds = remainingSeconds;
    this.grantIndex = grantIndex;
  }

  /** Returns the id, which is never 0. */
  public long id() {
    return id;
  }

  /** Returns the granted TTL, at least 1. */
  public long ttlSeconds() {
    return ttlSeconds;
  }

  /**
   * Returns the remaining TTL at the last checkpoint. It is 0 if there was none since the grant or
   * the last renewal, and then the whole TTL counts.
   */
  public long remainingSeconds() {
    return remainingSeconds;
  }

  /** Returns the log index of the grant, which distinguishes leases that reuse an id. */
  public long grantIndex() {
    return grantIndex;
  }

  /** Returns this lease with another remaining TTL. */
  public Lease withRemaining(long seconds) {
    return new Lease(id, ttlSeconds, seconds, grantIndex);
  }

  /**
   * Returns the lease that replaces this one when a key is attached. It must be a new object: a
   * check that is still reading the previous keys will record its result in this one.
   */
  public Lease withUncheckedKeys() {
    return withRemaining(remainingSeconds);
  }

  /** Returns the TTL with which a new leader starts the lease. */
  public long effectiveSeconds() {
    return remainingSeconds > 0 ? remainingSeconds : ttlSeconds;
  }

  /** Records that a set of permissions, identified by a token, allows writing all keys. */
  public void markWritableBy(Object permissions) {
    writableBy = permissions;
  }

  /** Returns whether {@link #markWritableBy} was last called with this token. */
  public boolean isKnownWritableBy(Object permissions) {
    return permissions.equals(writableBy);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Lease lease
        && id == lease.id
        && ttlSeconds == lease.ttlSeconds
        && remainingSeconds == lease.remainingSeconds
        && grantIndex == lease.grantIndex;
  }

  @Override
  public int hashCode() {
    return Objects.hash(id, ttlSeconds, remainingSeconds, grantIndex);
  }

  @Override
  public String toString() {
    return "Lease[id=%s, ttlSeconds=%s, remainingSeconds=%s, grantIndex=%s]"
        .formatted(id, ttlSeconds, remainingSeconds, grantIndex);
  }
}

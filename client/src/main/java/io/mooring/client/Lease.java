package io.mooring.client;

import java.time.Duration;
import java.util.List;

/** A lease, as reported by the cluster. Immutable. */
public final class Lease {

  private final long id;
  private final long ttlSeconds;
  private final long remainingSeconds;
  private final List<Bytes> keys;

  Lease(long id, long ttlSeconds, long remainingSeconds, List<Bytes> keys) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.remainingSeconds = remainingSeconds;
    this.keys = keys;
  }

  /** Returns the lease ID, for use with {@link Put#withLease}. */
  public long id() {
    return id;
  }

  /** Returns the granted TTL, which may be longer than the requested one. */
  public Duration ttl() {
    return Duration.ofSeconds(ttlSeconds);
  }

  /** Returns the time that remained when the cluster responded, rounded down to whole seconds. */
  public Duration remaining() {
    return Duration.ofSeconds(remainingSeconds);
  }

  /**
   * Returns the attached keys if this lease came from {@link Leases#getWithKeys}, and an empty list
   * otherwise.
   */
  public List<Bytes> keys() {
    return keys;
  }

  /** Returns the ID in hexadecimal, as {@code etcdctl} prints it. */
  @Override
  public String toString() {
    return Long.toHexString(id);
  }
}

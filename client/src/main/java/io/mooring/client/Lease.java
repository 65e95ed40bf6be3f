package io.mooring.client;

import java.time.Duration;
import java.util.List;

/** A lease as the cluster reported it. Immutable. */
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

  /** Returns the id, for {@link Put#withLease}. */
  public long id() {
    return id;
  }

  /** Returns the granted TTL, which may be above the requested one. */
  public Duration ttl() {
    return Duration.ofSeconds(ttlSeconds);
  }

  /** Returns the time that was left, rounded down to seconds. */
  public Duration remaining() {
    return Duration.ofSeconds(remainingSeconds);
  }

  /** Returns the attached keys if it comes from {@link Leases#getWithKeys}, and otherwise none. */
  public List<Bytes> keys() {
    return keys;
  }

  /** Returns the id in hexadecimal, as {@code etcdctl} prints it. */
  @Override
  public String toString() {
    return Long.toHexString(id);
  }
}

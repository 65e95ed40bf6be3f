package io.mooring.base;

import java.util.concurrent.TimeUnit;

/** Determines how long the server waits for consensus before it times out a request. */
public final class TimeoutPolicy {

  private static final long PROCESSING_NS = TimeUnit.SECONDS.toNanos(5);

  /**
   * The request timeout at the default election timeout, for components that don't have access to
   * the setting.
   */
  public static final long DEFAULT_REQUEST_TIMEOUT_NS =
      requestTimeoutNs(TimeUnit.SECONDS.toNanos(1));

  private TimeoutPolicy() {}

  /**
   * Returns the request timeout: 5 s for disk, network and apply, plus two election timeouts in
   * case the leader changes. With a 1 s election timeout, a request fails after 7 s. This matches
   * etcd's {@code ReqTimeout} (server/config/config.go).
   *
   * @return the timeout in nanoseconds, measured from the request's arrival
   */
  public static long requestTimeoutNs(long electionTimeoutNs) {
    return PROCESSING_NS + 2 * electionTimeoutNs;
  }
}

package io.mooring.base;

import java.util.concurrent.TimeUnit;

/** How long the server itself waits for consensus before it gives up on a request. */
public final class TimeoutPolicy {

  private static final long PROCESSING_NS = TimeUnit.SECONDS.toNanos(5);

  /**
   * The request timeout at the default election timeout, for parts that do not know the setting.
   */
  public static final long DEFAULT_REQUEST_TIMEOUT_NS =
      requestTimeoutNs(TimeUnit.SECONDS.toNanos(1));

  private TimeoutPolicy() {}

  /**
   * Allows 5 s for disk, network and apply, and two election timeouts in case the leader changes
   * meanwhile. With an election timeout of 1 s a request fails after 7 s. Same as etcd's {@code
   * ReqTimeout} (server/config/config.go).
   *
   * @return nanoseconds from the arrival of the request
   */
  public static long requestTimeoutNs(long electionTimeoutNs) {
    return PROCESSING_NS + 2 * electionTimeoutNs;
  }
}

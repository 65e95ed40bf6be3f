package io.mooring.check;

import java.util.List;

/**
 * The history of a lease that is never revoked, as a client saw it.
 *
 * @param leaseId the lease's id
 * @param key the key that is attached to the lease from the start
 * @param renewals the answered grant and keep-alives
 */
public record LeaseTape(long leaseId, String key, List<Renewal> renewals) {

  /**
   * An answered grant or keep-alive.
   *
   * @param callNs the time at which the client sent the request
   * @param ttlSeconds the time-to-live in the answer; 0 if the lease no longer existed
   */
  public record Renewal(long callNs, long ttlSeconds) {}
}

package io.mooring.check;

import java.util.List;

/**
 * A client's history of a lease that is never revoked.
 *
 * @param leaseId the lease ID
 * @param key the key that is attached to the lease from the start
 * @param renewals the grant and keep-alives that received a response
 */
public record RecordedLease(long leaseId, String key, List<Renewal> renewals) {

  /**
   * A grant or keep-alive that received a response.
   *
   * @param callNs when the client sent the request
   * @param ttlSeconds the TTL in the response; 0 if the lease no longer existed
   */
  public record Renewal(long callNs, long ttlSeconds) {}
}

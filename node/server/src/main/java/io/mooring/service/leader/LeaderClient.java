package io.mooring.service.leader;

import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Caller;
import io.vertx.core.Future;

/**
 * Sends requests to a leader on another member, each of them once.
 *
 * <p>A future that fails with an {@link io.mooring.api.error.EtcdException} carries the answer of
 * that member; {@code NOT_LEADER} means that it does not lead. Any other failure means that no
 * answer arrived.
 */
public interface LeaderClient {

  /**
   * Renews leases.
   *
   * @param loop the future completes there
   * @param term this member's, read after the renewals arrived
   * @return as {@link io.mooring.lease.LeaseExpiry#renew}
   */
  Future<long[]> renew(Loop loop, long leaderId, long term, long[] ids, long timeoutNs);

  /**
   * Returns the remaining time of a lease.
   *
   * @return as {@link io.mooring.lease.LeaseExpiry#remainingNs}
   */
  Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs);

  /**
   * Promotes a learner.
   *
   * @param caller the user of the client that wants this
   */
  Future<MemberPromoteResponse> promote(
      Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs);
}

package io.mooring.service.leader;

import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseDelegate;
import io.mooring.machine.auth.Caller;
import io.vertx.core.Future;

/**
 * Sends requests to a remote leader, without retrying.
 *
 * <p>If a future fails with an {@link io.mooring.api.error.EtcdException}, that error is the remote
 * member's response; {@code NOT_LEADER} means that it is not the leader. Any other failure means
 * that no response arrived.
 */
public interface LeaderClient extends LeaseDelegate.Transport {

  /**
   * Renews leases.
   *
   * @param loop the event loop on which the future completes
   * @param term this member's term, read after the renewals arrived
   * @return the same as {@link io.mooring.lease.Renewals#renew}
   */
  Future<long[]> renew(Loop loop, long leaderId, long term, long[] ids, long timeoutNs);

  /**
   * Returns a lease's remaining time.
   *
   * @return the same as {@link io.mooring.lease.Renewals#remainingNs}
   */
  Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs);

  /**
   * Promotes a learner.
   *
   * @param caller the user who requested the promotion
   */
  Future<MemberPromoteResponse> promote(
      Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs);
}

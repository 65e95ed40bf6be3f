package io.mooring.peer;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.JoinAnswer;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.RepairAnswer;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;

/** Answers the requests of other members. Called on the peer loop unless noted; never blocks. */
public interface PeerRequestHandler {

  /** Describes the cluster as this member knows it now. */
  ClusterDescription describe();

  /**
   * Answers a request that only the leader can answer.
   *
   * @param ask the request; its greeting has been accepted
   * @param deadlineNs time on the peer loop's clock after which the caller no longer waits
   * @return the answer, completed on the peer loop; any failure but a refusal ends the call without
   *     an answer
   */
  Future<LeaderAnswer> answer(LeaderAsk ask, long deadlineNs);

  /**
   * Renews leases as {@link #answer} does. Any thread.
   *
   * @param caller the loop on which the future completes
   * @param memberId the member that forwarded the renewals
   */
  default Future<LeaderAnswer> renew(Loop caller, long memberId, LeaderAsk.RenewLeases leases) {
    return Future.failedFuture("this member does not renew leases");
  }

  /**
   * Answers a member without data that asks to be added.
   *
   * @param request its peer URLs are usable; nothing else is checked
   * @param certified whether the caller has shown a certificate for the hosts of all those URLs
   * @return as for {@link #inquire}
   */
  default Future<JoinAnswer> join(JoinRequest request, boolean certified, long deadlineNs) {
    return Future.failedFuture("this member does not accept join requests");
  }

  /**
   * Answers a question that a user of the console has put to another member.
   *
   * @param deadlineNs as for {@link #answer}
   * @return the answer, completed on the peer loop; a failure ends the call without one
   */
  default Future<String> inquire(String question, long deadlineNs) {
    return Future.failedFuture("this member does not accept discovery requests");
  }

  /** Answers a member that compares its state with this one's, as {@link #inquire} does. */
  default Future<CompareAnswer> compare(CompareRequest request) {
    return Future.failedFuture("this member does not accept state hash comparisons");
  }

  /** Answers a damaged member, as {@link #inquire} does. */
  default Future<RepairAnswer> repair(RepairRequest request, long deadlineNs) {
    return Future.failedFuture("this member does not accept repair requests");
  }

  /**
   * Answers a member that asks for verified passwords over mutual TLS, as {@link #inquire} does.
   */
  default Future<PasswordsAnswer> passwords(PasswordsRequest request) {
    return Future.failedFuture("this member does not share its password cache");
  }

  /** Returns the version that {@link #passwords} would report, or 0 for none. Any thread. */
  default long passwordsVersion() {
    return 0;
  }
}

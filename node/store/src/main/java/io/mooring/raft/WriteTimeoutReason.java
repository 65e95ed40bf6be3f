package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.Role;
import io.mooring.raft.core.SoftState;

/**
 * Determines the most likely reason why a write timed out, following etcd's rules ({@code
 * parseProposeCtxErr} in server/etcdserver/server.go). If this member was elected within two
 * election timeouts after the write arrived, the reason is a failure of the previous leader. If a
 * connection that the write needed was interrupted while the write waited, the reason is a lost
 * connection. Confined to the Raft event loop.
 */
final class WriteTimeoutReason {

  private final long electionTimeoutNs;
  private final long memberId;
  private final RaftTransport transport;

  /**
   * Whether this member has ever been elected leader. {@code electedNs} is the time of its latest
   * election.
   */
  private boolean elected;

  private long electedNs;

  WriteTimeoutReason(DriverConfig config, RaftTransport transport) {
    this.electionTimeoutNs = config.core().electionTicks() * config.tickNs();
    this.memberId = config.core().memberId();
    this.transport = transport;
  }

  /** Records when this member becomes the leader. */
  void onSoftStateChange(SoftState before, SoftState after, long nowNs) {
    boolean isLeader = after.role() == Role.Kind.LEADER;
    if (isLeader && (before.role() != Role.Kind.LEADER || before.term() != after.term())) {
      elected = true;
      electedNs = nowNs;
    }
  }

  /**
   * Chooses the error for a write that has timed out.
   *
   * @param beganNs the write's arrival time, on the Raft event loop's clock
   * @param leaderId the current leader, or 0 for none
   */
  EtcdError reason(long beganNs, long nowNs, long leaderId, Raft core) {
    boolean electedSince = elected && electedNs - beganNs > 0;
    if (electedSince && beganNs - (electedNs - 2 * electionTimeoutNs) > 0) {
      return EtcdError.TIMEOUT_LEADER_FAIL;
    }
    if (leaderId == 0) {
      return EtcdError.TIMEOUT;
    }
    long waitedNs = nowNs - beganNs;
    boolean connected =
        leaderId == memberId
            ? reachesQuorum(core.configuration(), waitedNs)
            : transport.connectedNs(leaderId) >= waitedNs;
    return connected ? EtcdError.TIMEOUT : EtcdError.TIMEOUT_CONNECTION_LOST;
  }

  /** Whether this leader has been continuously connected to a quorum for {@code waitedNs}. */
  private boolean reachesQuorum(Configuration configuration, long waitedNs) {
    int reached = 0;
    for (long voter : configuration.voters()) {
      reached += voter == memberId || transport.connectedNs(voter) >= waitedNs ? 1 : 0;
    }
    return reached > configuration.voters().size() / 2;
  }
}

package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.Role;
import io.mooring.raft.core.SoftState;

/**
 * Finds the most likely reason why a write timed out, by etcd's rules (server/etcdserver/server.go,
 * {@code parseProposeCtxErr}). Either the previous leader failed: this member was elected after the
 * write arrived, at most two election timeouts later. Or a connection that the write needed was
 * interrupted while it waited. Raft loop.
 */
final class WriteTimeoutReason {

  private final long electionTimeoutNs;
  private final long memberId;
  private final RaftTransport transport;

  /** Whether this member was ever elected leader, and when it was last. */
  private boolean elected;

  private long electedNs;

  WriteTimeoutReason(DriverConfig config, RaftTransport transport) {
    this.electionTimeoutNs = config.core().electionTicks() * config.tickNs();
    this.memberId = config.core().memberId();
    this.transport = transport;
  }

  /** Notes when this member becomes the leader. */
  void follow(SoftState before, SoftState now, long nowNs) {
    boolean leads = now.role() == Role.Kind.LEADER;
    if (leads && (before.role() != Role.Kind.LEADER || before.term() != now.term())) {
      elected = true;
      electedNs = nowNs;
    }
  }

  /**
   * Chooses the error for a write that has timed out.
   *
   * @param beganNs arrival of the write, on the raft loop's clock
   * @param leaderId the leader now; 0 for none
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

  /** Whether this leader was connected to a quorum for that long without interruption. */
  private boolean reachesQuorum(Configuration configuration, long waitedNs) {
    int reached = 0;
    for (long voter : configuration.voters()) {
      reached += voter == memberId || transport.connectedNs(voter) >= waitedNs ? 1 : 0;
    }
    return reached > configuration.voters().size() / 2;
  }
}

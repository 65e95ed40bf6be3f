package io.mooring.metrics;

import io.mooring.raft.Consensus;
import io.mooring.raft.FailureTolerance;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftMeter;
import io.mooring.raft.RaftStatus;
import java.util.function.BooleanSupplier;

/**
 * Leadership, and the progress of the log. Some totals are gauges, because etcd has them as gauges.
 */
public final class RaftMetrics {

  private RaftMetrics() {}

  /** Registers the metrics of a member. */
  public static void register(
      Registrar metrics,
      long memberId,
      Consensus raft,
      MemberLinks links,
      BooleanSupplier isLearner) {
    RaftMeter meter = links.meter();
    metrics.gauge(
        "etcd_server_has_leader",
        "Whether a leader is known.",
        () -> raft.status().leaderId() == 0 ? 0 : 1);
    metrics.gauge(
        "etcd_server_is_leader",
        "Whether this member leads.",
        () -> raft.status().leaderId() == memberId ? 1 : 0);
    metrics.gauge(
        "etcd_server_is_learner",
        "Whether this member is a learner.",
        () -> isLearner.getAsBoolean() ? 1 : 0);
    metrics.gauge(
        "mooring_failure_tolerance",
        "Voting members that may still fail, by this member's connections.",
        () -> FailureTolerance.seenBy(memberId, raft.view().members(), links).failures());
    metrics.counter(
        "etcd_server_leader_changes_seen_total",
        "Leader changes seen.",
        () -> raft.status().leaderChanges());
    metrics.gauge(
        "etcd_server_proposals_committed_total",
        "Consensus proposals committed.",
        () -> raft.status().commitIndex());
    metrics.gauge(
        "etcd_server_proposals_applied_total",
        "Consensus proposals applied.",
        () -> raft.status().appliedIndex());
    metrics.gauge(
        "mooring_apply_lag_entries",
        "Entries committed and not applied.",
        () -> {
          RaftStatus status = raft.status();
          return status.commitIndex() - status.appliedIndex();
        });
    metrics.counter(
        "etcd_server_heartbeat_send_failures_total",
        "Heartbeats sent too late, probably because this leader is overloaded.",
        meter::lateHeartbeats);
    metrics.counter(
        "etcd_server_slow_read_indexes_total",
        "Read indexes that were not confirmed in time.",
        meter::slowReads);
    metrics.counter(
        "etcd_server_read_indexes_failed_total",
        "Read indexes that failed, the leader having changed.",
        meter::failedReads);
  }
}

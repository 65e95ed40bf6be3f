package io.mooring.metrics;

import io.mooring.raft.Consensus;
import io.mooring.raft.FailureTolerance;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftMeter;
import io.mooring.raft.RaftStatus;
import java.util.function.BooleanSupplier;

/** Metrics for leadership and Raft log progress. Some totals are gauges, as they are in etcd. */
public final class RaftMetrics {

  private RaftMetrics() {}

  public static void register(
      MetricsRegistrar metrics,
      long memberId,
      Consensus raft,
      MemberLinks links,
      BooleanSupplier isLearner) {
    RaftMeter meter = links.meter();
    metrics.gauge(
        "etcd_server_has_leader",
        "1 if this member knows of a leader, otherwise 0.",
        () -> raft.status().leaderId() == 0 ? 0 : 1);
    metrics.gauge(
        "etcd_server_is_leader",
        "1 if this member is the leader, otherwise 0.",
        () -> raft.status().leaderId() == memberId ? 1 : 0);
    metrics.gauge(
        "etcd_server_is_learner",
        "1 if this member is a learner, otherwise 0.",
        () -> isLearner.getAsBoolean() ? 1 : 0);
    metrics.counter(
        "etcd_server_leader_changes_seen_total",
        "Total number of leader changes seen.",
        () -> raft.status().leaderChanges());
    metrics.gauge(
        "etcd_server_proposals_committed_total",
        "Total number of Raft proposals committed.",
        () -> raft.status().commitIndex());
    metrics.gauge(
        "etcd_server_proposals_applied_total",
        "Total number of Raft proposals applied.",
        () -> raft.status().appliedIndex());
    metrics.gauge(
        "mooring_apply_lag_entries",
        "Number of Raft entries committed but not yet applied.",
        () -> {
          RaftStatus status = raft.status();
          return status.commitIndex() - status.appliedIndex();
        });
    metrics.counter(
        "etcd_server_heartbeat_send_failures_total",
        "Total number of heartbeats sent late, usually because the leader is overloaded.",
        meter.lateHeartbeats::sum);
    metrics.counter(
        "etcd_server_slow_read_indexes_total",
        "Total number of read index requests not confirmed in time.",
        meter.slowReads::sum);
    metrics.counter(
        "etcd_server_read_indexes_failed_total",
        "Total number of read index requests that failed because the leader changed.",
        meter.failedReads::sum);
  }

  public static void registerFailureTolerance(
      MetricsRegistrar metrics, long memberId, Consensus raft, MemberLinks links) {
    metrics.gauge(
        "mooring_failure_tolerance",
        "Number of additional voting members that can fail without loss of quorum, as seen by"
            + " this member.",
        () -> FailureTolerance.seenBy(memberId, raft.view().members(), links).toleratedFailures());
  }
}

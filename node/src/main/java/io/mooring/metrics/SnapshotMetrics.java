package io.mooring.metrics;

import io.mooring.base.Histogram;
import io.mooring.snapshot.InstallMeter;

/**
 * Metrics for the Raft snapshots that this member receives and installs. {@link PeerMetrics} covers
 * their network traffic.
 */
public final class SnapshotMetrics {

  private SnapshotMetrics() {}

  /** Registers the metrics, plus placeholders for etcd operations that Mooring doesn't have. */
  public static void register(MetricsRegistrar metrics, InstallMeter installs) {
    metrics.gauge(
        "etcd_server_snapshot_apply_in_progress_total",
        "Number of Raft snapshots being applied.",
        () -> installs.isInstalling() ? 1 : 0);
    metrics.histogram(
        "etcd_snap_db_fsync_duration_seconds",
        "Latency of syncing a received Raft snapshot to disk.",
        MetricsRegistrar.SECONDS,
        installs.syncsNs);
    metrics.histogram(
        "etcd_snap_db_save_total_duration_seconds",
        "Latency of saving a received Raft snapshot.",
        MetricsRegistrar.SECONDS,
        installs.savesNs);
    metrics.histogram(
        "etcd_snap_fsync_duration_seconds",
        "Always empty; exported for etcd compatibility.",
        MetricsRegistrar.SECONDS,
        Histogram.doubling(1_000_000, 14));
  }
}

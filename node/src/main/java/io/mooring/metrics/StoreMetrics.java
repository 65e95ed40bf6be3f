package io.mooring.metrics;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.admission.StoreCapacity;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.storage.PinRegistry;
import io.mooring.background.HistoryStats;
import io.mooring.backup.ScanMeter;
import io.mooring.base.Histogram;
import io.mooring.log.LogMeter;
import io.mooring.machine.View;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.read.StoreStats;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Storage metrics: the Raft log, the engine, the key space and alarms. */
public final class StoreMetrics {

  private final MetricsRegistrar metrics;
  private final Supplier<View> view;

  private StoreMetrics(MetricsRegistrar metrics, Supplier<View> view) {
    this.metrics = metrics;
    this.view = view;
  }

  /**
   * Registers the metrics.
   *
   * @param view supplies this member's latest state
   * @param engineWritesNs the durations of the engine's background write transactions
   */
  public static void register(
      MetricsRegistrar metrics,
      Supplier<View> view,
      LogMeter log,
      Histogram engineWritesNs,
      PinRegistry pins) {
    StoreMetrics store = new StoreMetrics(metrics, view);
    store.registerDiskWrites(log, engineWritesNs);
    store.registerKeys();
    store.registerEngine();
    store.registerAuthAndAlarms();
    metrics.gauge(
        "mooring_pins",
        "Number of revisions that readers have pinned against compaction.",
        pins::count);
    metrics.counter(
        "mooring_pins_broken_total",
        "Total number of pins released early because they timed out or their space was needed.",
        pins::brokenCount);
  }

  /** Registers the disk space metrics. */
  public static void registerDisk(MetricsRegistrar metrics, DiskSpaceMonitor disk) {
    metrics.gauge(
        "mooring_disk_free_bytes",
        "Free space on the Raft log disk or the storage engine disk, whichever has less.",
        () -> {
          long bytes = disk.freeBytes();
          return bytes == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : bytes;
        });
    metrics.gauge(
        "mooring_disk_size_bytes",
        "Size of the disk reported by mooring_disk_free_bytes, or 0 if unknown.",
        disk::totalBytes);
    metrics.gauge(
        "mooring_disk_full",
        "1 if a disk is nearly full, otherwise 0.",
        () -> disk.isNearlyFull() ? 1 : 0);
  }

  /** Registers the store's size limit, and how much of it is used. */
  public static void registerCapacity(
      MetricsRegistrar metrics, Supplier<View> view, StoreCapacity capacity) {
    metrics.gauge(
        "etcd_server_quota_backend_bytes",
        "Storage quota or, if none is set, the largest store size that the disk allows.",
        () -> {
          long bytes = capacity.limitBytes(view.get());
          return bytes == StoreCapacity.UNKNOWN ? Double.POSITIVE_INFINITY : bytes;
        });
    metrics.gauge(
        "mooring_quota_used_bytes",
        "Bytes counted against etcd_server_quota_backend_bytes.",
        () -> capacity.usedBytes(view.get()));
  }

  /** Registers the metrics for the history's age and for space-based compaction. */
  public static void registerHistory(MetricsRegistrar metrics, HistoryStats history) {
    metrics.gauge(
        "mooring_history_reach_seconds",
        "Minimum age of the history that is still fully readable.",
        history.ageSeconds());
    metrics.gauge(
        "mooring_history_bounded_by_space",
        "1 if auto-compaction-by-space is enabled, otherwise 0.",
        () -> history.bySpace() ? 1 : 0);
    metrics.gauge(
        "mooring_history_droppable_ratio",
        "Fraction of the store that compaction can free when space runs out. 0 on followers and"
            + " when far from any limit.",
        history.share());
    metrics.counter(
        "mooring_history_space_compactions_total",
        "Total number of compactions started by this member to free space.",
        history.spaceCompactions()::getAsLong);
  }

  /** Registers the metrics for the hashes, backups and defragmentations that clients request. */
  public static void registerScans(MetricsRegistrar metrics, ScanMeter scans) {
    metrics.histogram(
        "etcd_mvcc_hash_duration_seconds",
        "Latency of hashing the entire store.",
        MetricsRegistrar.SECONDS,
        scans.databaseHashNs);
    metrics.histogram(
        "etcd_mvcc_hash_rev_duration_seconds",
        "Latency of hashing the store at a revision.",
        MetricsRegistrar.SECONDS,
        scans.keyHashNs);
    metrics.histogram(
        "etcd_disk_backend_snapshot_duration_seconds",
        "Duration of backups streamed to clients.",
        MetricsRegistrar.SECONDS,
        scans.backupNs);
    metrics.histogram(
        "etcd_disk_backend_defrag_duration_seconds",
        "Duration of defragmentations.",
        MetricsRegistrar.SECONDS,
        scans.defragmentationNs);
    metrics.gauge(
        "etcd_disk_defrag_inflight",
        "1 if defragmentation is in progress, otherwise 0.",
        () -> scans.isDefragmenting() ? 1 : 0);
    metrics.gauge(
        "mooring_backup_last_timestamp_seconds",
        "Unix time when this member last served a complete, up-to-date backup, or 0 if it has"
            + " served none since startup.",
        scans::lastBackupUnixSeconds);
  }

  private void registerDiskWrites(LogMeter log, Histogram engineWritesNs) {
    registerLatency(
        "etcd_disk_wal_fsync_duration_seconds", "Latency of Raft log fsync calls.", log.fsyncNs());
    registerLatency(
        "etcd_disk_wal_write_duration_seconds",
        "Latency of Raft log writes, excluding fsync.",
        log.writeNs());
    metrics.gauge(
        "etcd_disk_wal_write_bytes_total",
        "Total bytes written to the Raft log.",
        log::writtenBytes);
    metrics.gauge(
        "mooring_log_undeleted_segments",
        "Number of obsolete Raft log segments that could not be deleted yet.",
        log::undeletedSegments);
    registerLatency(
        "etcd_disk_backend_commit_duration_seconds",
        "Latency of the storage engine's background write transactions.",
        engineWritesNs);
  }

  private void registerKeys() {
    storeGauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Size of the part of the store that is in use.",
        StoreStats::inUseBytes);
    storeGauge("etcd_debugging_mvcc_keys_total", "Number of live keys.", StoreStats::keyCount);
    metrics.gauge(
        "etcd_debugging_mvcc_current_revision",
        "Current revision of the store.",
        () -> view.get().revision());
    metrics.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision of the last compaction.",
        () -> view.get().compactRevision());
  }

  private void registerEngine() {
    storeGauge(
        "etcd_mvcc_db_total_size_in_bytes",
        "Total allocated size of the store.",
        StoreStats::allocatedBytes);
    storeGauge(
        "etcd_mvcc_db_open_read_transactions",
        "Number of open storage engine read views.",
        StoreStats::openSnapshots);
    metrics.counter(
        "etcd_debugging_mvcc_db_compaction_keys_total",
        "Total number of key versions removed by compaction.",
        () -> view.get().engine().stats().removedVersions());
    metrics.gauge(
        "mooring_engine_format",
        "Format version of the storage engine's files, or 0 if the engine does not report one.",
        () -> view.get().engine().format());
    storeGauge(
        "mooring_engine_backlog_entries",
        "Number of commits that the storage engine has not yet written.",
        StoreStats::backlogEntries);
    storeGauge(
        "mooring_engine_backlog_bytes",
        "Size of the commits that the storage engine has not yet written.",
        StoreStats::backlogBytes);
    storeGauge(
        "mooring_engine_heap_bytes",
        "Heap used by the storage engine for caches and for data not yet written or merged.",
        StoreStats::heapBytes);
  }

  private void registerAuthAndAlarms() {
    metrics.gauge(
        "etcd_debugging_auth_revision",
        "Current revision of the auth store (users, roles and permissions).",
        () -> view.get().auth().revision());
    metrics.gauges(
        "etcd_debugging_server_alarms",
        "1 for each active alarm.",
        new String[] {"server_id", "alarm_type"},
        series -> {
          for (AlarmMember alarm : view.get().alarms().list(AlarmType.NONE)) {
            series.add(1, Long.toHexString(alarm.getMemberID()), AlarmTable.typeName(alarm));
          }
        });
  }

  private void storeGauge(String name, String help, ToDoubleFunction<StoreStats> value) {
    metrics.gauge(name, help, () -> value.applyAsDouble(StoreStats.of(view.get())));
  }

  private void registerLatency(String name, String help, Histogram ns) {
    metrics.histogram(name, help, MetricsRegistrar.SECONDS, ns);
  }
}

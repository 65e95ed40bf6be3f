package io.mooring.metrics;

import io.mooring.admission.DiskSpace;
import io.mooring.admission.StoreCapacity;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.storage.PinRegistry;
import io.mooring.background.HistoryFigures;
import io.mooring.backup.ScanMeter;
import io.mooring.base.Histogram;
import io.mooring.log.LogMeter;
import io.mooring.machine.View;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.read.StoreFigures;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** What the member stores: the log, the engine, the key space, and its alarms. */
public final class StoreMetrics {

  private final Registrar metrics;
  private final Supplier<View> view;

  private StoreMetrics(Registrar metrics, Supplier<View> view) {
    this.metrics = metrics;
    this.view = view;
  }

  /**
   * Registers the metrics.
   *
   * @param view the newest state of this member
   * @param engineWritesNs durations of the transactions that the engine writes in the background
   */
  public static void register(
      Registrar metrics,
      Supplier<View> view,
      LogMeter log,
      Histogram engineWritesNs,
      PinRegistry pins) {
    StoreMetrics store = new StoreMetrics(metrics, view);
    store.disks(log, engineWritesNs);
    store.keys();
    store.engine();
    store.alarms();
    metrics.gauge("mooring_pins", "Revisions that readers hold against compaction.", pins::count);
    metrics.counter(
        "mooring_pins_broken_total",
        "Pins that timed out, or whose space was needed.",
        pins::brokenCount);
  }

  /** Registers the free space of the disks. */
  public static void registerDisk(Registrar metrics, DiskSpace disk) {
    metrics.gauge(
        "mooring_disk_free_bytes",
        "Free space of the disk of the log or of the engine, whichever has less.",
        () -> {
          long bytes = disk.freeBytes();
          return bytes == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : bytes;
        });
    metrics.gauge(
        "mooring_disk_size_bytes",
        "Size of the disk whose free space is reported; 0 if it is unknown.",
        disk::totalBytes);
    metrics.gauge(
        "mooring_disk_full", "Whether a disk is nearly full.", () -> disk.isNearlyFull() ? 1 : 0);
  }

  /** Registers how large the store may grow, and how much of that it uses. */
  public static void registerCapacity(
      Registrar metrics, Supplier<View> view, StoreCapacity capacity) {
    metrics.gauge(
        "etcd_server_quota_backend_bytes",
        "The quota; without one, the size that the disk permits.",
        () -> {
          long bytes = capacity.limitBytes(view.get());
          return bytes == StoreCapacity.UNKNOWN ? Double.POSITIVE_INFINITY : bytes;
        });
    metrics.gauge(
        "mooring_quota_used_bytes",
        "Bytes that count towards etcd_server_quota_backend_bytes.",
        () -> capacity.usedBytes(view.get()));
  }

  /** Registers how far back the history reaches, and what space does to it. */
  public static void registerHistory(Registrar metrics, HistoryFigures history) {
    metrics.gauge(
        "mooring_history_reach_seconds",
        "How far back all revisions can be read, at least.",
        history.reachSeconds());
    metrics.gauge(
        "mooring_history_bounded_by_space",
        "Whether auto-compaction-by-space is on.",
        () -> history.bySpace() ? 1 : 0);
    metrics.gauge(
        "mooring_history_droppable_ratio",
        "Part of the store that can be dropped for space; 0 on followers, and far from a limit.",
        history.share());
    metrics.counter(
        "mooring_history_space_compactions_total",
        "Compactions that this member has made for lack of space.",
        history.spaceCompactions()::getAsLong);
  }

  /** Registers the hashes, snapshots and defragmentations that clients ask for. */
  public static void registerScans(Registrar metrics, ScanMeter scans) {
    metrics.histogram(
        "etcd_mvcc_hash_duration_seconds",
        "Hashes of the whole store.",
        Registrar.SECONDS,
        scans.databaseHashNs());
    metrics.histogram(
        "etcd_mvcc_hash_rev_duration_seconds",
        "Hashes of a revision.",
        Registrar.SECONDS,
        scans.keyHashNs());
    metrics.histogram(
        "etcd_disk_backend_snapshot_duration_seconds",
        "Backups that clients took.",
        Registrar.SECONDS,
        scans.snapshotNs());
    metrics.histogram(
        "etcd_disk_backend_defrag_duration_seconds",
        "Defragmentations.",
        Registrar.SECONDS,
        scans.defragmentationNs());
    metrics.gauge(
        "etcd_disk_defrag_inflight",
        "Whether a defragmentation is under way.",
        () -> scans.isDefragmenting() ? 1 : 0);
    metrics.gauge(
        "mooring_backup_last_timestamp_seconds",
        "When this member last sent a whole, up-to-date backup; 0 for none since its start.",
        scans::lastBackupUnixSeconds);
  }

  private void disks(LogMeter log, Histogram engineWritesNs) {
    seconds("etcd_disk_wal_fsync_duration_seconds", "Syncs of the log.", log.fsyncNs());
    seconds(
        "etcd_disk_wal_write_duration_seconds",
        "Writes of the log, without their sync.",
        log.writeNs());
    metrics.gauge(
        "etcd_disk_wal_write_bytes_total", "Bytes written to the log.", log::writtenBytes);
    metrics.gauge(
        "mooring_log_undeleted_segments",
        "Files of the log that are not needed and could not be deleted yet.",
        log::undeletedSegments);
    seconds(
        "etcd_disk_backend_commit_duration_seconds",
        "Transactions that the engine wrote in the background.",
        engineWritesNs);
  }

  private void keys() {
    figure(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Bytes allocated that hold data.",
        StoreFigures::inUseBytes);
    figure("etcd_debugging_mvcc_keys_total", "Keys alive.", StoreFigures::keyCount);
    metrics.gauge(
        "etcd_debugging_mvcc_current_revision", "Current revision.", () -> view.get().revision());
    metrics.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Compact revision.",
        () -> view.get().compactRevision());
  }

  private void engine() {
    figure("etcd_mvcc_db_total_size_in_bytes", "Bytes allocated.", StoreFigures::allocatedBytes);
    figure(
        "etcd_mvcc_db_open_read_transactions",
        "Open engine snapshots.",
        StoreFigures::openSnapshots);
    metrics.counter(
        "etcd_debugging_mvcc_db_compaction_keys_total",
        "Versions that compaction has removed.",
        () -> view.get().engine().stats().removedVersions());
    metrics.gauge(
        "mooring_engine_format",
        "Version of the format of the engine's files; 0 if the engine does not tell.",
        () -> view.get().engine().format());
    figure(
        "mooring_engine_backlog_entries",
        "Commits that the engine has not written yet.",
        StoreFigures::backlogEntries);
    figure(
        "mooring_engine_backlog_bytes",
        "Bytes of commits that the engine has not written yet.",
        StoreFigures::backlogBytes);
    figure(
        "mooring_engine_heap_bytes",
        "Heap that the engine holds: what is not written or merged yet, and caches.",
        StoreFigures::heapBytes);
  }

  private void alarms() {
    metrics.gauge(
        "etcd_debugging_auth_revision",
        "Revision of users, roles and permissions.",
        () -> view.get().auth().revision());
    metrics.gauges(
        "etcd_debugging_server_alarms",
        "Active alarms.",
        new String[] {"server_id", "alarm_type"},
        series -> {
          for (AlarmMember alarm : view.get().alarms().list(AlarmType.NONE)) {
            series.show(1, Long.toHexString(alarm.getMemberID()), AlarmTable.typeName(alarm));
          }
        });
  }

  private void figure(String name, String help, ToDoubleFunction<StoreFigures> value) {
    metrics.gauge(name, help, () -> value.applyAsDouble(StoreFigures.of(view.get())));
  }

  private void seconds(String name, String help, Histogram ns) {
    metrics.histogram(name, help, Registrar.SECONDS, ns);
  }
}

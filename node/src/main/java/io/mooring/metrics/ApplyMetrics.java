package io.mooring.metrics;

import io.mooring.api.internalpb.Command;
import io.mooring.apply.ApplyDriver;
import io.mooring.apply.ApplyMeter;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.EventBatch;
import io.mooring.apply.EventSink;
import io.mooring.apply.RevisionEvents;
import io.mooring.base.Histogram;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** State machine metrics: applied commands, key changes and compactions. */
public final class ApplyMetrics {

  /** The divisor for a histogram that is recorded in microseconds and exported in milliseconds. */
  private static final double MILLISECONDS = 1e3;

  private ApplyMetrics() {}

  /** Registers the metrics. Call before the log replay, because changes are counted from now on. */
  public static void register(MetricsRegistrar metrics, ApplyDriver apply) {
    ChangeCounter changes = new ChangeCounter();
    apply.addEventSink(changes);
    metrics.counter("etcd_mvcc_put_total", "Total number of puts applied.", changes.puts::sum);
    metrics.counter(
        "etcd_mvcc_delete_total", "Total number of deletes applied.", changes.deletes::sum);
    metrics.gauge(
        "etcd_debugging_mvcc_total_put_size_in_bytes",
        "Total encoded size of the key-value pairs put since startup.",
        changes.putBytes::sum);
    ApplyMeter meter = apply.meter();
    metrics.histograms(
        "etcd_server_apply_duration_seconds",
        "Latency of applying a committed request.",
        MetricsRegistrar.SECONDS,
        new String[] {"version", "op", "success"},
        all ->
            meter.forEachKind((kind, durations) -> {
              if (kind != Command.BodyCase.BODY_NOT_SET) {
                String op = RequestMetrics.typeName(kind);
                all.add(List.of(durations.succeeded), "v3", op, "true");
                all.add(List.of(durations.failed), "v3", op, "false");
              }
            }));
    metrics.counter(
        "etcd_server_slow_apply_total",
        "Total number of requests that took longer than warning-apply-duration to apply.",
        meter.slowCommands::sum);
    metrics.histogram(
        "mooring_engine_commit_duration_seconds",
        "Latency of storage engine commits, including time spent waiting for the backlog.",
        MetricsRegistrar.SECONDS,
        meter.commitNs);
    metrics.histogram(
        "mooring_apply_turn_duration_seconds",
        "Duration of each apply thread iteration (entries, commits or maintenance), which blocks"
            + " later writes.",
        MetricsRegistrar.SECONDS,
        meter.busyPeriodNs);
    registerCompactions(metrics, meter);
  }

  /** Compaction runs in slices between writes, so the pauses that etcd measures never happen. */
  private static void registerCompactions(MetricsRegistrar metrics, ApplyMeter meter) {
    metrics.histogram(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
        "Duration of compactions.",
        MetricsRegistrar.AS_IS,
        meter.compactionMs);
    metrics.gauge(
        "etcd_debugging_mvcc_db_compaction_last",
        "Unix time when the last compaction finished.",
        () -> {
          if (!meter.hasFinishedCompaction()) {
            return 0;
          }
          double agoSeconds = (System.nanoTime() - meter.compactionEndedNs()) / 1e9;
          return System.currentTimeMillis() / 1000.0 - agoSeconds;
        });
    metrics.histogram(
        "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
        "Always empty; exported for etcd compatibility.",
        MetricsRegistrar.AS_IS,
        Histogram.doubling(1, 13));
    metrics.histogram(
        "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
        "Always empty; exported for etcd compatibility.",
        MILLISECONDS,
        Histogram.doubling(500, 14));
  }

  /** Counts key changes. Updated by the apply thread; read by any thread. */
  private static final class ChangeCounter implements EventSink {

    private final LongAdder puts = new LongAdder();
    private final LongAdder deletes = new LongAdder();
    private final LongAdder putBytes = new LongAdder();

    @Override
    public boolean offer(EventBatch batch) {
      long batchDeletes = 0;
      long batchEvents = 0;
      long bytes = 0;
      List<RevisionEvents> revisions = batch.revisions();
      for (int i = 0; i < revisions.size(); i++) {
        List<ChangeEvent> events = revisions.get(i).events();
        batchEvents += events.size();
        for (int j = 0; j < events.size(); j++) {
          ChangeEvent event = events.get(j);
          batchDeletes += event.delete() ? 1 : 0;
          bytes += event.kv().length;
        }
      }
      puts.add(batchEvents - batchDeletes);
      deletes.add(batchDeletes);
      putBytes.add(bytes);
      return true;
    }

    @Override
    public boolean wantsPrevKv() {
      return false;
    }
  }
}

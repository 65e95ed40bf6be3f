package io.mooring.metrics;

import io.mooring.api.internalpb.Command;
import io.mooring.base.DurationsByResult;
import io.mooring.base.MemoryAccount;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.read.ReaderThreads;
import java.util.List;
import java.util.Locale;

/** Metrics for client requests and health probes: counts, durations and results. */
public final class RequestMetrics {

  private static final String[] NO_LABELS = {};

  private final MetricsRegistrar metrics;
  private final ServiceStats services;

  private RequestMetrics(MetricsRegistrar metrics, ServiceStats services) {
    this.metrics = metrics;
    this.services = services;
  }

  /** Registers the metrics, aggregated across all services. */
  public static void register(
      MetricsRegistrar metrics,
      ServiceStats services,
      ReaderThreads readers,
      MemoryAccount replies) {
    RequestMetrics requests = new RequestMetrics(metrics, services);
    requests.registerDurations();
    requests.registerResults();
    requests.registerHealthChecks();
    metrics.gauge(
        "mooring_reads_waiting",
        "Number of reads waiting for a reader thread.",
        readers::queuedCount);
    metrics.gauge(
        "mooring_replies_in_flight_bytes",
        "Size of the responses currently being built or sent.",
        replies::usedBytes);
  }

  private void registerDurations() {
    metrics.histograms(
        "etcd_server_request_duration_seconds",
        "Latency of requests, from arrival to response.",
        MetricsRegistrar.SECONDS,
        new String[] {"type", "success"},
        all -> {
          addSeries(all, services.rangeRequests, "Range");
          addSeries(all, services.readOnlyTxns, "ReadonlyTxn");
          services.forEachWrite((kind, durations) -> {
            if (kind != Command.BodyCase.BODY_NOT_SET) {
              addSeries(all, durations, typeName(kind));
            }
          });
        });
    metrics.histograms(
        "etcd_server_range_duration_seconds",
        "Latency of range reads, excluding the wait for consensus.",
        MetricsRegistrar.SECONDS,
        new String[] {"success"},
        all -> {
          all.add(List.of(services.scans.succeeded), "true");
          all.add(List.of(services.scans.failed), "false");
        });
  }

  private static void addSeries(
      MetricsRegistrar.HistogramSeries all, DurationsByResult durations, String type) {
    all.add(List.of(durations.succeeded), type, "true");
    all.add(List.of(durations.failed), type, "false");
  }

  private void registerResults() {
    metrics.counter(
        "etcd_mvcc_range_total", "Total number of range requests served.", services.ranges::sum);
    metrics.counter(
        "etcd_mvcc_txn_total", "Total number of transactions served.", services.txns::sum);
    metrics.gauge(
        "etcd_server_proposals_pending",
        "Number of pending proposals.",
        services::proposalsPending);
    metrics.counter(
        "etcd_server_proposals_failed_total",
        "Total number of failed proposals.",
        services.proposalsFailed::sum);
    metrics.counters(
        "etcd_server_learner_promote_successes",
        "Total number of successful learner promotions by this member.",
        NO_LABELS,
        series -> series.add(services.promotions.sum()));
    metrics.counters(
        "etcd_server_learner_promote_failures",
        "Total number of failed learner promotions.",
        new String[] {"Reason"},
        series -> services.forEachPromotionFailure((reason, count) -> series.add(count, reason)));
  }

  private void registerHealthChecks() {
    metrics.counters(
        "etcd_server_health_success",
        "Total number of successful health checks.",
        NO_LABELS,
        series -> series.add(services.healthSuccesses.sum()));
    metrics.counters(
        "etcd_server_health_failures",
        "Total number of failed health checks.",
        NO_LABELS,
        series -> series.add(services.healthFailures.sum()));
    metrics.gauges(
        "etcd_server_healthcheck",
        "Latest result of each liveness and readiness check.",
        new String[] {"type", "name"},
        series -> {
          for (boolean readiness : new boolean[] {false, true}) {
            services.forEachCheck(
                readiness,
                (check, results) ->
                    series.add(results.passing() ? 1 : 0, probeLabel(readiness), check.label()));
          }
        });
    metrics.counters(
        "etcd_server_healthchecks_total",
        "Total number of liveness and readiness checks, by result.",
        new String[] {"type", "name", "status"},
        series -> {
          for (boolean readiness : new boolean[] {false, true}) {
            services.forEachCheck(
                readiness,
                (check, results) -> {
                  series.add(results.passed.sum(), probeLabel(readiness), check.label(), "success");
                  series.add(results.failed.sum(), probeLabel(readiness), check.label(), "error");
                });
          }
        });
  }

  private static String probeLabel(boolean readiness) {
    return readiness ? "readyz" : "livez";
  }

  /** Returns Go's name for a constant: {@code DeleteRange} for {@code DELETE_RANGE}. */
  static String typeName(Enum<?> kind) {
    StringBuilder name = new StringBuilder();
    for (String word : kind.name().split("_", -1)) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return name.toString();
  }
}

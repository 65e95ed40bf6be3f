package io.mooring.metrics;

import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Problem;
import io.mooring.catalogue.Selection;
import io.mooring.dialect.DialectMeter;
import io.mooring.health.CheckMeter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;

/** The catalogue of services. No series has a service's name, of which there may be very many. */
public final class CatalogueMetrics {

  private static final String PREFIX = "mooring_catalogue_";

  private CatalogueMetrics() {}

  /**
   * Registers the metrics.
   *
   * @param streams the open streams of changes
   */
  public static void register(Registrar metrics, Catalogue catalogue, IntSupplier streams) {
    metrics.gauge(
        PREFIX + "services",
        "Services in the catalogue.",
        () -> catalogue.view().services().size());
    metrics.gauge(
        PREFIX + "instances", "Instances of any status.", () -> catalogue.view().instanceCount());
    metrics.gauge(
        PREFIX + "skipped_keys",
        "Keys under a followed prefix that do not decode.",
        () -> catalogue.view().skipped().size());
    metrics.gauge(
        PREFIX + "control_keys",
        "Drains and weights of operators.",
        () -> catalogue.view().controls().size());
    metrics.gauge(
        PREFIX + "bytes", "Estimate of the catalogue's heap.", () -> catalogue.view().bytes());
    metrics.gauge(PREFIX + "max_bytes", "Limit of the catalogue's heap.", catalogue::maxBytes);
    metrics.gauge(
        PREFIX + "incomplete",
        "1 while instances are left out for lack of memory.",
        () -> catalogue.view().incomplete() ? 1 : 0);
    metrics.gauge(PREFIX + "streams", "Open streams of changes.", streams::getAsInt);
    metrics.counter(
        PREFIX + "changes_total",
        "Instances that have arrived, changed or left.",
        () -> catalogue.view().history().end());
    metrics.counter(
        PREFIX + "reloads_total",
        "Full reads: at the start, and after a snapshot, a large delete or a full queue.",
        catalogue::reloads);
    metrics.gauges(
        PREFIX + "problems",
        "Services that are unavailable, degraded, or have vanished in the last 15 minutes.",
        new String[] {"registry_namespace", "problem"},
        series -> showProblems(catalogue, series));
  }

  /** Only the default namespace has series without a problem, since namespaces come and go. */
  private static void showProblems(Catalogue catalogue, Registrar.Series series) {
    Map<List<String>, Integer> counts = new HashMap<>();
    for (Problem.Kind kind : Problem.Kind.values()) {
      counts.put(List.of(Namespace.DEFAULT.name(), kind.text()), 0);
    }
    for (Problem problem :
        Problem.allOf(catalogue.view(), Selection.of(keys -> true), catalogue.unixMs())) {
      counts.merge(
          List.of(problem.service().namespace().name(), problem.kind().text()), 1, Integer::sum);
    }
    counts.forEach((labels, count) -> series.show(count, labels.toArray(String[]::new)));
  }

  /** Registers the metrics of health checks. */
  public static void registerChecks(Registrar metrics, CheckMeter meter) {
    metrics.counters(
        "mooring_health_probes_total",
        "Probes of instances while this member leads: passed, failed or skipped.",
        new String[] {"result"},
        series -> {
          series.show(meter.passed(), "passed");
          series.show(meter.failed(), "failed");
          series.show(meter.skipped(), "skipped");
        });
    metrics.counter(
        "mooring_health_probes_overruled_total",
        "Probes that have failed on the leader, and passed on a second member.",
        meter::overruled);
    metrics.gauge(
        "mooring_health_probe_delay_seconds",
        "How long the oldest probe that is due has waited.",
        () -> meter.delayNs() / 1e9);
  }

  /** Registers what the protocols of other registries count. */
  public static void registerDialects(Registrar metrics, DialectMeter requests) {
    metrics.counters(
        "mooring_dialect_requests_total",
        "Answered requests in the protocols of other registries.",
        new String[] {"dialect", "code"},
        series -> requests.forEach((labels, count) -> series.show(count, labels)));
  }
}

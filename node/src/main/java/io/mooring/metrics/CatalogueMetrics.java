package io.mooring.metrics;

import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Problem;
import io.mooring.catalogue.Selection;
import io.mooring.dialect.DialectMeter;
import io.mooring.health.CheckMeter;
import io.mooring.registry.web.HttpMemory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/** The catalogue of services. No series has a service's name, of which there may be very many. */
public final class CatalogueMetrics {

  private static final String PREFIX = "mooring_catalogue_";

  /** Stands for all namespaces but the default one, while users are on. No name is like it. */
  private static final String OTHER_NAMESPACES = "*";

  private CatalogueMetrics() {}

  /**
   * Registers the metrics.
   *
   * @param streams the open streams of changes
   * @param usersEnabled whether the names of namespaces need a login, which metrics do not have
   */
  public static void register(
      Registrar metrics, Catalogue catalogue, IntSupplier streams, BooleanSupplier usersEnabled) {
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
    metrics.counter(
        PREFIX + "refused_registrations_total",
        "Registrations beyond the share of their namespace.",
        catalogue.admissions()::refusals);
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
        series -> showProblems(catalogue, usersEnabled.getAsBoolean(), series));
  }

  /** Only the default namespace has series without a problem, since namespaces come and go. */
  private static void showProblems(
      Catalogue catalogue, boolean hideNames, Registrar.Series series) {
    Map<List<String>, Integer> counts = new HashMap<>();
    for (Problem.Kind kind : Problem.Kind.values()) {
      counts.put(List.of(Namespace.DEFAULT.name(), kind.text()), 0);
    }
    for (Problem problem :
        Problem.allOf(catalogue.view(), Selection.of(keys -> true), catalogue.unixMs())) {
      Namespace namespace = problem.service().namespace();
      String label = hideNames && !namespace.isDefault() ? OTHER_NAMESPACES : namespace.name();
      counts.merge(List.of(label, problem.kind().text()), 1, Integer::sum);
    }
    counts.forEach((labels, count) -> series.show(count, labels.toArray(String[]::new)));
  }

  /** Registers the metrics of the memory that the APIs over HTTP share. */
  public static void registerMemory(Registrar metrics, HttpMemory budget) {
    metrics.gauges(
        "mooring_http_memory_bytes",
        "Heap that the catalogue, the console and the dialects hold for requests, or as cache.",
        new String[] {"use"},
        series -> {
          series.show(budget.requestBytes(), "requests");
          series.show(budget.cache().bytes(), "cache");
        });
    metrics.counter(
        "mooring_http_memory_refusals_total",
        "Requests of the catalogue, the console and the dialects that did not fit that heap.",
        budget::refusals);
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
        "mooring_health_checks_held",
        "Silent checks whose change to critical the expiry guard holds.",
        meter::held);
    metrics.gauge(
        "mooring_health_probe_delay_seconds",
        "How long the oldest probe that is due has waited.",
        () -> meter.delayNs() / 1e9);
  }

  /** Registers what the protocols of other registries count. */
  public static void registerDialects(Registrar metrics, DialectMeter requests) {
    metrics.counters(
        "mooring_dialect_query_rereads_total",
        "Reads that blocking queries have made while they waited. Equal queries share one.",
        new String[] {"dialect"},
        series -> requests.forEachReread((dialect, count) -> series.show(count, dialect)));
    metrics.counters(
        "mooring_dialect_peer_refusals_total",
        "Instances and changes of Eureka servers that were refused. The log names them.",
        new String[] {"dialect"},
        series -> requests.forEachPeerRefusal((dialect, count) -> series.show(count, dialect)));
  }
}

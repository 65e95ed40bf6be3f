package io.mooring.metrics;

import io.mooring.base.Limits;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceProblem;
import io.mooring.dialect.DialectMeter;
import io.mooring.health.CheckMeter;
import io.mooring.registry.web.HttpMemory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Service catalog metrics. No series is labeled by service, to keep the cardinality low. */
public final class CatalogueMetrics {

  private static final String PREFIX = "mooring_catalogue_";

  /** Not {@code namespace}, which Prometheus adds to every target on Kubernetes. */
  static final String NAMESPACE_LABEL = "registry_namespace";

  /** The label value for a series that covers several namespaces. Not a valid name. */
  static final String SEVERAL_NAMESPACES = "*";

  private CatalogueMetrics() {}

  /**
   * Registers the metrics.
   *
   * @param streams the number of open change streams
   */
  public static void register(MetricsRegistrar metrics, Catalogue catalogue, IntSupplier streams) {
    metrics.gauge(
        PREFIX + "services",
        "Number of services in the catalog.",
        () -> catalogue.view().services().size());
    metrics.gauge(
        PREFIX + "instances",
        "Number of instances in the catalog, in any status.",
        () -> catalogue.view().instanceCount());
    metrics.gauge(
        PREFIX + "skipped_keys",
        "Number of keys under a catalog prefix that could not be decoded.",
        () -> catalogue.view().skipped().size());
    metrics.gauge(
        PREFIX + "control_keys",
        "Number of drain and weight overrides.",
        () -> catalogue.view().overrides().size());
    metrics.gauge(
        PREFIX + "bytes", "Estimated heap usage of the catalog.", () -> catalogue.view().bytes());
    metrics.gauge(
        PREFIX + "max_bytes", "Maximum heap that the catalog may use.", catalogue::maxBytes);
    metrics.gauge(
        PREFIX + "incomplete",
        "1 if instances are omitted from the catalog because it is out of memory, otherwise 0.",
        () -> catalogue.view().hasIncompleteNamespace() ? 1 : 0);
    metrics.counter(
        PREFIX + "refused_registrations_total",
        "Total number of registrations rejected because their namespace exceeded its share.",
        catalogue.admissions()::rejections);
    metrics.gauge(PREFIX + "streams", "Number of open catalog change streams.", streams::getAsInt);
    metrics.counter(
        PREFIX + "changes_total",
        "Total number of instances added, changed or removed.",
        () -> catalogue.view().history().end());
    metrics.counter(
        PREFIX + "reloads_total",
        "Total number of full catalog reloads: at startup, and after a Raft snapshot, a large"
            + " delete or a queue overflow.",
        catalogue::reloads);
    metrics.gauges(
        PREFIX + "problems",
        "Number of services that are unavailable or degraded, or that vanished in the last 15"
            + " minutes.",
        new String[] {NAMESPACE_LABEL, "problem"},
        series ->
            countProblems(
                    ServiceProblem.allOf(catalogue.view(), InstanceFilter.ALL, catalogue.unixMs()))
                .forEach((labels, count) -> series.add(count, labels.toArray(String[]::new))));
  }

  /**
   * Counts problems by namespace and kind. Only the default namespace has zero-valued series,
   * because other namespaces come and go. Beyond the limit, names are chosen alphabetically, so
   * that all members and scrapes agree.
   */
  static Map<List<String>, Integer> countProblems(List<ServiceProblem> problems) {
    Set<String> named =
        Stream.concat(
                Stream.of(Namespace.DEFAULT.name()),
                problems.stream().map(it -> it.service().namespace().name()).sorted())
            .distinct()
            .limit(Limits.METRIC_NAMESPACES)
            .collect(Collectors.toSet());
    Map<List<String>, Integer> counts = new HashMap<>();
    for (ServiceProblem.Kind kind : ServiceProblem.Kind.values()) {
      counts.put(List.of(Namespace.DEFAULT.name(), kind.text()), 0);
    }
    for (ServiceProblem problem : problems) {
      String name = problem.service().namespace().name();
      String label = named.contains(name) ? name : SEVERAL_NAMESPACES;
      counts.merge(List.of(label, problem.kind().text()), 1, Integer::sum);
    }
    return counts;
  }

  /** Registers the metrics for the memory that the HTTP APIs share. */
  public static void registerMemory(MetricsRegistrar metrics, HttpMemory budget) {
    metrics.gauges(
        "mooring_http_memory_bytes",
        "Heap used for requests and caches by the catalog, the console, and the Consul and Eureka"
            + " APIs.",
        new String[] {"use"},
        series -> {
          series.add(budget.requestBytes(), "requests");
          series.add(budget.cache().bytes(), "cache");
        });
    metrics.counter(
        "mooring_http_memory_refusals_total",
        "Total number of catalog, console, Consul and Eureka requests rejected for lack of memory.",
        budget::rejections);
  }

  /** Registers the health check metrics. */
  public static void registerChecks(MetricsRegistrar metrics, CheckMeter meter) {
    metrics.counters(
        "mooring_health_probes_total",
        "Total number of instance probes run as leader, by result: passed, failed or skipped.",
        new String[] {"result"},
        series -> {
          series.add(meter.passed.sum(), "passed");
          series.add(meter.failed.sum(), "failed");
          series.add(meter.skipped.sum(), "skipped");
        });
    metrics.counter(
        "mooring_health_probes_overruled_total",
        "Total number of probes that failed on the leader but passed on a second member.",
        meter.overruled::sum);
    metrics.gauge(
        "mooring_health_checks_held",
        "Number of unresponsive health checks that the expiry guard is keeping from turning"
            + " critical.",
        meter::deferredChecks);
    metrics.gauge(
        "mooring_health_probe_delay_seconds",
        "How long the oldest overdue probe has been waiting.",
        () -> meter.delayNs() / 1e9);
  }

  /** Registers the compatibility API metrics. */
  public static void registerDialects(MetricsRegistrar metrics, DialectMeter meter) {
    metrics.counters(
        "mooring_dialect_query_rereads_total",
        "Total number of reads made by waiting blocking queries. Identical queries share one read.",
        new String[] {"dialect"},
        series -> meter.forEachReread((dialect, count) -> series.add(count, dialect)));
    metrics.counters(
        "mooring_dialect_peer_refusals_total",
        "Total number of instances and changes rejected from Eureka peers. The server log"
            + " identifies them.",
        new String[] {"dialect"},
        series -> meter.forEachPeerRejection((dialect, count) -> series.add(count, dialect)));
  }
}

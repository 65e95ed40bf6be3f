package io.mooring.catalogue;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.apply.DeleteCause;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A service that needs an operator's attention.
 *
 * @param counts the instance counts, which are zero if the service has vanished
 * @param example the instance that best illustrates the problem
 * @param departure the last instance's departure if the service has vanished, otherwise null
 */
public record ServiceProblem(
    ServiceName service,
    Kind kind,
    InstanceCounts counts,
    Instance example,
    @Nullable Change departure) {

  /**
   * How long a service without instances is reported as a problem. After that, it is considered
   * retired.
   */
  private static final long MAX_VANISHED_AGE_MS = TimeUnit.MINUTES.toMillis(15);

  /** The Java client and the JSON API; see {@link InstanceOrigin#via}. */
  private static final List<String> MANUAL_ORIGINS = List.of("", "api");

  /** Ordered by severity, worst first. */
  public enum Kind {
    /** The service has instances, but none is up. */
    UNAVAILABLE,
    /**
     * The service recently lost its last instance, and was not {@linkplain #isRetirement retired}.
     */
    VANISHED,
    /** Some of the service's instances are down. */
    DEGRADED;

    /** Returns the name used in the API and in metrics. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the problems in all namespaces that are visible through a filter, worst first. */
  public static List<ServiceProblem> allOf(CatalogueView view, InstanceFilter filter, long nowMs) {
    List<ServiceProblem> problems = new ArrayList<>();
    for (TreeCursor<Service> all = view.services().cursor(); all.next(); ) {
      Service service = all.value();
      InstanceCounts counts =
          service.up().size() == service.instances().size() ? null : filter.count(service);
      if (counts != null
          && counts.total() > 0
          && (counts.count(Status.UP) == 0 || counts.count(Status.DOWN) > 0)) {
        Kind kind = counts.count(Status.UP) == 0 ? Kind.UNAVAILABLE : Kind.DEGRADED;
        problems.add(
            new ServiceProblem(service.fullName(), kind, counts, example(service, filter), null));
      }
    }
    for (TreeCursor<Change> all = view.vanished().cursor(); all.next(); ) {
      Change lastDeparture = all.value();
      if (isProblem(lastDeparture, nowMs) && filter.matches(lastDeparture.instance())) {
        problems.add(
            new ServiceProblem(
                lastDeparture.service(),
                Kind.VANISHED,
                new InstanceCounts(),
                lastDeparture.instance(),
                lastDeparture));
      }
    }
    problems.sort(Comparator.comparing(ServiceProblem::kind));
    return problems;
  }

  /** Returns whether a service counts as {@link Kind#VANISHED}. */
  public static boolean hasVanished(CatalogueView view, ServiceName service, long nowMs) {
    Change lastDeparture = view.vanished().get(service.key());
    return lastDeparture != null && isProblem(lastDeparture, nowMs);
  }

  private static boolean isProblem(Change lastDeparture, long nowMs) {
    return nowMs - lastDeparture.unixMs() < MAX_VANISHED_AGE_MS && !isRetirement(lastDeparture);
  }

  /**
   * Returns whether a manually registered instance was deregistered. An application also
   * deregisters when it shuts down, which may be an outage, but it has a lease or a TTL check, or
   * uses a compatibility API.
   */
  private static boolean isRetirement(Change departure) {
    Instance instance = departure.instance();
    DeleteCause cause = departure.cause();
    return cause != null
        && cause.kind() == DeleteCause.Kind.DEREGISTERED
        && instance.leaseId() == 0
        && instance.checks().stream().allMatch(check -> check.ttlSeconds() == 0)
        && MANUAL_ORIGINS.contains(instance.origin().via());
  }

  private static Instance example(Service service, InstanceFilter filter) {
    List<Instance> notUp = new ArrayList<>();
    filter.and(instance -> instance.status() != Status.UP).forEach(service, notUp::add);
    return notUp.stream().filter(it -> it.status() == Status.DOWN).findFirst().orElse(notUp.get(0));
  }
}

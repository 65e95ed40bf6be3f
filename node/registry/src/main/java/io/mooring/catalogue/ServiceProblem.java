package io.mooring.catalogue;

import io.mooring.api.storage.tree.TreeCursor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A service that needs an operator's attention.
 *
 * @param tally the instance counts, which are zero if the service has vanished
 * @param example the instance that best illustrates the problem
 * @param departure the last instance's departure if the service has vanished, otherwise null
 */
public record ServiceProblem(
    ServiceName service,
    Kind kind,
    InstanceCounts tally,
    Instance example,
    @Nullable Change departure) {

  /**
   * How long a service without instances is reported as a problem. After that, it is considered
   * retired.
   */
  private static final long VANISHED_MS = TimeUnit.MINUTES.toMillis(15);

  /** Ordered by severity, worst first. */
  public enum Kind {
    /** The service has instances, but none is up. */
    UNAVAILABLE,
    /** The service recently lost its last instance. */
    VANISHED,
    /** Some of the service's instances are down. */
    DEGRADED;

    /** Returns the name used in the API and in metrics. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the problems in all namespaces that are visible through a filter, worst first. */
  public static List<ServiceProblem> allOf(
      CatalogueView view, InstanceFilter selection, long nowMs) {
    List<ServiceProblem> problems = new ArrayList<>();
    for (TreeCursor<Service> all = view.services().cursor(); all.next(); ) {
      Service service = all.value();
      InstanceCounts tally =
          service.up().size() == service.instances().size() ? null : selection.count(service);
      if (tally != null
          && tally.total() > 0
          && (tally.count(Status.UP) == 0 || tally.count(Status.DOWN) > 0)) {
        Kind kind = tally.count(Status.UP) == 0 ? Kind.UNAVAILABLE : Kind.DEGRADED;
        problems.add(
            new ServiceProblem(service.fullName(), kind, tally, example(service, selection), null));
      }
    }
    for (TreeCursor<Change> all = view.vanished().cursor(); all.next(); ) {
      Change left = all.value();
      if (nowMs - left.unixMs() < VANISHED_MS && selection.matches(left.instance())) {
        problems.add(
            new ServiceProblem(
                left.service(), Kind.VANISHED, new InstanceCounts(), left.instance(), left));
      }
    }
    problems.sort(Comparator.comparing(ServiceProblem::kind));
    return problems;
  }

  private static Instance example(Service service, InstanceFilter selection) {
    List<Instance> notUp = new ArrayList<>();
    selection.and(instance -> instance.status() != Status.UP).forEach(service, notUp::add);
    return notUp.stream().filter(it -> it.status() == Status.DOWN).findFirst().orElse(notUp.get(0));
  }
}

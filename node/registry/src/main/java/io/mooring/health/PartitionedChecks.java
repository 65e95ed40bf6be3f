package io.mooring.health;

import io.mooring.api.registry.Regions;
import io.mooring.base.LogThrottle;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.DeferralPolicy.History;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.DeferralPolicy.Location;
import io.mooring.outage.DeferralPolicy.Overdue;
import io.mooring.raft.RegionView;
import io.mooring.raft.RegionView.Region;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the checks that a cut between regions may be blocking, and provides the input for {@link
 * DeferralPolicy} (G2).
 *
 * <p>A check belongs to the region that its instance states, and a node's check also to those of
 * the instances on the node. One without a region may be anywhere, so it is suspected only if it
 * gets no response. Confined to the health checks' event loop.
 */
final class PartitionedChecks {

  private static final Logger LOG = LoggerFactory.getLogger(PartitionedChecks.class);

  private final Loop loop;
  private final Clock clock;
  private final Catalogue catalogue;
  private final RegistryVerticle.GuardComponents guard;
  private final BiFunction<CheckTask, CatalogueView, List<InstanceName>> instancesOf;
  private final LogThrottle logThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(10));

  /**
   * Creates the instance for one event loop.
   *
   * @param instancesOf returns the instances whose status depends on a check
   */
  PartitionedChecks(
      Loop loop,
      RegistryVerticle.Components components,
      BiFunction<CheckTask, CatalogueView, List<InstanceName>> instancesOf) {
    this.loop = loop;
    this.clock = components.clock();
    this.catalogue = components.catalogue();
    this.guard = components.guardComponents();
    this.instancesOf = instancesOf;
  }

  /** Returns whether a check is known to be in a region that is lost now. */
  boolean isInLostRegion(CheckTask task) {
    return view().regions().stream().anyMatch(Region::isLost)
        && locate(task, false).regions().stream().anyMatch(Region::isLost);
  }

  /** Returns whether a cut explains a probe that has just failed. */
  boolean explains(CheckTask task, ProbeResult failure) {
    return isDeferred(task, locate(task, failure.isUnresponsive()));
  }

  /** Completes once it is known whether a probe that has just failed coincided with a cut. */
  Future<Void> awaitContact(CheckTask task, ProbeResult failure) {
    Promise<Void> known = Promise.promise();
    pollContact(task, failure, clock.nowNs(), known);
    return known.future();
  }

  private void pollContact(
      CheckTask task, ProbeResult failure, long failedNs, Promise<Void> known) {
    Location location = locate(task, failure.isUnresponsive());
    if (!isDeferred(task, location)
        && DeferralPolicy.awaitsContact(overdue(task, failedNs), location, clock)) {
      loop.timer(DeferralPolicy.CONTACT_POLL_NS, () -> pollContact(task, failure, failedNs, known));
    } else {
      known.complete();
    }
  }

  /**
   * Returns whether a critical check must not remove its instance, which may never register again.
   * A lost read replica is enough reason for an unresponsive probe, even if it has no region.
   */
  boolean protectsFromRemoval(CheckTask task) {
    boolean isUnresponsive = task.isKnownUnresponsive();
    if (isDeferred(task, locate(task, isUnresponsive || task.check.probe() == null))) {
      return true;
    }
    boolean mayBeBehindReplica =
        isUnresponsive && isDeferred(task, new Location(view().replicasWithoutRegion(), true));
    if (mayBeBehindReplica && logThrottle.tryAcquire(clock.nowNs())) {
      LOG.info(
          "not removing unresponsive instances, which may be behind a lost read replica; see"
              + " docs/reference/outages.md#lost-regions");
    }
    return mayBeBehindReplica;
  }

  private boolean isDeferred(CheckTask task, Location location) {
    long nowNs = clock.nowNs();
    long deadlineNs = task.partitionedSinceNs == null ? nowNs : task.partitionedSinceNs;
    if (DeferralPolicy.regionDeferralNs(overdue(task, deadlineNs), location, nowNs) == 0) {
      return false;
    }
    task.partitionedSinceNs = deadlineNs;
    return true;
  }

  private Overdue overdue(CheckTask task, long deadlineNs) {
    Probe probe = task.check.probe();
    // A probe that began during the cut can time out after it.
    long ttlMs =
        probe == null ? task.check.removeAfterMs() : probe.intervalMs() + probe.timeoutMs();
    return new Overdue(
        Kind.PROBE,
        task.seenNs != null ? History.REGULAR : History.INHERITED,
        TimeUnit.MILLISECONDS.toNanos(ttlMs),
        task.seenNs != null ? task.seenNs : 0,
        clock.nowNs() - deadlineNs,
        false);
  }

  private Location locate(CheckTask task, boolean mayGuess) {
    RegionView view = view();
    if (view.regions().isEmpty()) {
      return Location.NOWHERE;
    }
    CatalogueView instances = catalogue.view();
    Set<String> names = new HashSet<>();
    names.add(regionOf(instances, task.instance));
    instancesOf.apply(task, instances).forEach(name -> names.add(regionOf(instances, name)));
    List<Region> regions = view.named(names);
    boolean isGuess = regions.isEmpty() && mayGuess;
    return new Location(isGuess ? view.regions() : regions, isGuess);
  }

  private static String regionOf(CatalogueView instances, InstanceName name) {
    Instance instance = instances.instance(name);
    return instance == null ? "" : instance.metadata().getOrDefault(Regions.METADATA_KEY, "");
  }

  private RegionView view() {
    return guard.prefixes().isEmpty() ? RegionView.NONE : guard.outages().regions();
  }
}

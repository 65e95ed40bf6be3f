package io.mooring.health;

import com.google.protobuf.ByteString;
import io.mooring.base.HealthWarnings;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Status;
import io.mooring.eventloop.Clock;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.DeferralPolicy.History;
import io.mooring.outage.FailureRatio;
import io.mooring.outage.GuardedPrefix;
import io.mooring.outage.OutageHistory;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the checks whose latest probe got no response, and provides the input for {@link
 * DeferralPolicy} (G2).
 *
 * <p>An unresponsive check puts its instance at risk; a node check puts every instance on the node
 * at risk. Such an instance counts toward its service's {@link FailureRatio}, and keeps counting
 * for a while after it is marked down. This caps the fraction of a service that can be marked down,
 * across all of its checks.
 *
 * <p>Confined to the health checks' event loop.
 */
final class UnresponsiveChecks {

  /** Minimum interval between recounts of a service, which avoids recounting on every probe. */
  private static final long MIN_RECOUNT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** How long the mapping from nodes to instances is cached. */
  private static final long NODES_MAX_AGE_NS = TimeUnit.SECONDS.toNanos(10);

  private static final int UNGUARDED_PERCENT = 100;

  /** The state of one check whose latest probe got no response. */
  private static final class CheckState {
    final Set<InstanceName> atRisk = new HashSet<>();
    boolean deferred;

    /**
     * Whether the failure has been deferred before. A failure is deferred only once per period of
     * unresponsiveness.
     */
    boolean wasDeferred;

    /** When the check would have become critical without the deferral. */
    long deadlineNs;

    long deferralEndNs;
  }

  /** An at-risk instance, which counts toward its service's {@link FailureRatio}. */
  private static final class AtRiskInstance {
    final Set<CheckState> causes = new HashSet<>();
    long baseline;

    /** Until this time, the instance counts even if it is down. */
    long countsUntilNs;
  }

  /** A service that has at-risk instances. */
  private static final class Group {
    final FailureRatio failureRatio;
    final Map<InstanceName, AtRiskInstance> atRisk = new HashMap<>();
    long countedAtNs;

    Group(FailureRatio failureRatio) {
      this.failureRatio = failureRatio;
    }
  }

  private final Clock clock;
  private final List<GuardedPrefix> prefixes;
  private final OutageHistory outages;
  private final Dependents dependents;
  private final CheckMeter meter;
  private final HealthWarnings.HealthWarning warning;
  private final Map<CheckTask, CheckState> unresponsive = new HashMap<>();
  private final Map<ServiceName, Group> groups = new HashMap<>();
  private final Map<Namespace, Map<InstanceName, List<InstanceName>>> byNode = new HashMap<>();
  private long byNodeBuiltAtNs;
  private int deferredCount;

  UnresponsiveChecks(
      Clock clock,
      RegistryVerticle.GuardComponents guardComponents,
      CheckMeter meter,
      HealthWarnings warnings) {
    this.clock = clock;
    this.prefixes = guardComponents.prefixes();
    this.outages = guardComponents.outages();
    this.dependents = guardComponents.dependents();
    this.meter = meter;
    this.warning =
        warnings.declare(
            "probes-held", "Many probed instances are unresponsive but are still marked as up");
  }

  // Tracking unresponsive checks.

  /** Records that a probe got no response, whether or not that changes the check's status. */
  void recordUnresponsive(CheckTask task, CatalogueView view) {
    if (prefixes.isEmpty() || task.removed) {
      return;
    }
    CheckState state = unresponsive.computeIfAbsent(task, any -> new CheckState());
    if (task.instanceIsUp) {
      long nowNs = clock.nowNs();
      instancesOf(task, view, nowNs).forEach(name -> markAtRisk(name, task, state, view, nowNs));
    }
  }

  /** Stops tracking a check that has received a response or is no longer in the catalog. */
  void forget(CheckTask task) {
    CheckState state = unresponsive.remove(task);
    if (state == null) {
      return;
    }
    setDeferred(state, false);
    for (InstanceName name : state.atRisk) {
      Group group = groups.get(name.service());
      AtRiskInstance atRisk = group == null ? null : group.atRisk.get(name);
      if (group != null
          && atRisk != null
          && atRisk.causes.remove(state)
          && atRisk.causes.isEmpty()) {
        group.atRisk.remove(name);
        group.failureRatio.removeUnresponsive(1, atRisk.baseline);
        group.failureRatio.addHealthy(1);
        if (group.atRisk.isEmpty()) {
          group.failureRatio.updateDeferral(clock.nowNs()); // logs the end of a deferral
          groups.remove(name.service());
        }
      }
    }
    if (unresponsive.isEmpty()) {
      byNode.clear();
    }
  }

  /** Discards all state. Called when another member takes over. */
  void clear() {
    List.copyOf(unresponsive.keySet()).forEach(this::forget);
  }

  // Counting each service's at-risk instances.

  /** Returns the instances whose status depends on a check. */
  List<InstanceName> instancesOf(CheckTask task, CatalogueView view, long nowNs) {
    ServiceName service = task.instance.service();
    if (!service.containsNodes()) {
      return List.of(task.instance);
    }
    if (byNode.isEmpty() || nowNs - byNodeBuiltAtNs >= NODES_MAX_AGE_NS) {
      byNode.clear();
      byNodeBuiltAtNs = nowNs;
    }
    return byNode
        .computeIfAbsent(service.namespace(), namespace -> dependents.byNode(view, namespace))
        .getOrDefault(task.instance, List.of());
  }

  private void markAtRisk(
      InstanceName name, CheckTask task, CheckState state, CatalogueView view, long nowNs) {
    int percent = thresholdPercentOf(name);
    if (percent == UNGUARDED_PERCENT || !isUp(view, name)) {
      return;
    }
    Group group = groups.get(name.service());
    if (group == null) {
      group = new Group(FailureRatio.ofProbes(describe(name.service()), percent));
      groups.put(name.service(), group);
      recount(name.service(), group, view, nowNs);
    } else if (nowNs - group.countedAtNs >= MIN_RECOUNT_INTERVAL_NS) {
      recount(name.service(), group, view, nowNs);
    }
    AtRiskInstance atRisk = group.atRisk.get(name);
    if (atRisk == null) {
      atRisk = new AtRiskInstance();
      atRisk.baseline = group.failureRatio.addUnresponsive(1);
      group.atRisk.put(name, atRisk);
    }
    atRisk.causes.add(state);
    state.atRisk.add(name);
    // The other instances are probed within one interval, and this one must count for as long as
    // their deferrals last.
    atRisk.countsUntilNs = nowNs + task.intervalNs() + DeferralPolicy.MAX_DEFERRAL_NS;
  }

  private static String describe(ServiceName service) {
    return "instances of " + service.name() + " in namespace " + service.namespace();
  }

  private int thresholdPercentOf(InstanceName name) {
    ByteString key = ByteString.copyFromUtf8(name.servingKey());
    return GuardedPrefix.matching(prefixes, key).stream()
        .mapToInt(GuardedPrefix::percent)
        .min()
        .orElse(UNGUARDED_PERCENT);
  }

  /**
   * Recomputes a group's size: the instances that are up, plus those that are down but still count
   * as at risk.
   */
  private static void recount(ServiceName name, Group group, CatalogueView view, long nowNs) {
    Service service = view.service(name);
    long size = service == null ? 0 : service.up().size();
    for (Map.Entry<InstanceName, AtRiskInstance> entry : List.copyOf(group.atRisk.entrySet())) {
      AtRiskInstance atRisk = entry.getValue();
      if (isUp(view, entry.getKey())) {
        continue;
      }
      if (atRisk.countsUntilNs - nowNs > 0) {
        size++;
      } else {
        group.atRisk.remove(entry.getKey());
        group.failureRatio.removeUnresponsive(1, atRisk.baseline);
      }
    }
    group.failureRatio.resize(size);
    group.countedAtNs = nowNs;
  }

  private static boolean isUp(CatalogueView view, InstanceName name) {
    Instance instance = view.instance(name);
    return instance != null && instance.status() == Status.UP;
  }

  // Deferring failures.

  /**
   * Returns whether a check puts any instance at risk, which is a precondition for deferring its
   * failure.
   */
  boolean mayDefer(CheckTask task) {
    CheckState state = unresponsive.get(task);
    return state != null && !state.atRisk.isEmpty();
  }

  /**
   * Asks the policy whether a check that is about to become critical should keep its status
   * instead.
   */
  boolean shouldDefer(CheckTask task, DeferralPolicy.Kind kind) {
    CheckState state = unresponsive.get(task);
    if (state == null) {
      return false;
    }
    long nowNs = clock.nowNs();
    boolean groupExceedsThreshold = false;
    for (InstanceName name : state.atRisk) {
      Group group = groups.get(name.service());
      groupExceedsThreshold |=
          task.instanceIsUp && group != null && group.failureRatio.updateDeferral(nowNs);
    }
    if (!state.wasDeferred) {
      state.deadlineNs = nowNs;
    }
    History history = task.hasResponded ? History.REGULAR : History.INHERITED;
    long lateNs = nowNs - state.deadlineNs;
    DeferralPolicy.Overdue overdue =
        new DeferralPolicy.Overdue(
            kind, history, task.intervalNs(), state.deadlineNs, lateNs, groupExceedsThreshold);
    long deferralNs = DeferralPolicy.deferralNs(overdue, outages.recent(), nowNs);
    state.deferralEndNs = nowNs + deferralNs;
    setDeferred(state, deferralNs > 0);
    return state.deferred;
  }

  /** Returns when a check's deferral ends, or {@link Long#MAX_VALUE} if none is in effect. */
  long deferralEndNs(CheckTask task) {
    CheckState state = unresponsive.get(task);
    return state != null && state.deferred && state.deferralEndNs - clock.nowNs() > 0
        ? state.deferralEndNs
        : Long.MAX_VALUE;
  }

  /**
   * Returns whether the check must not remove its instance, because the check is unresponsive and
   * some failure in the same service is being deferred.
   */
  boolean protectsFromRemoval(CheckTask task) {
    Group group = groups.get(task.instance.service());
    return group != null
        && deferredCount > 0
        && unresponsive.containsKey(task)
        && group.atRisk.values().stream()
            .flatMap(atRisk -> atRisk.causes.stream())
            .anyMatch(state -> state.deferred);
  }

  private void setDeferred(CheckState state, boolean deferred) {
    if (state.deferred == deferred) {
      return;
    }
    state.deferred = deferred;
    state.wasDeferred = true;
    deferredCount += deferred ? 1 : -1;
    meter.deferredChecks = deferredCount;
    if (deferredCount == 0) {
      warning.clear();
    } else {
      warning.raise(
          "The expiry guard is preserving their status because the members may be partitioned from"
              + " them. Check the network and DNS. The server log lists the affected services.");
    }
  }
}

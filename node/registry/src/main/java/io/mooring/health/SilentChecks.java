package io.mooring.health;

import com.google.protobuf.ByteString;
import io.mooring.base.Dangers;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Status;
import io.mooring.eventloop.Clock;
import io.mooring.outage.GuardedPrefix;
import io.mooring.outage.HoldPolicy;
import io.mooring.outage.HoldPolicy.History;
import io.mooring.outage.Loss;
import io.mooring.outage.Outages;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the checks whose latest probe got no response, and provides the input for {@link
 * HoldPolicy} (G2).
 *
 * <p>An unresponsive check puts its instance at risk; a node check puts every instance on the node
 * at risk. Such an instance counts toward its service's {@link Loss}, and keeps counting for a
 * while after it is marked down. This caps the fraction of a service that can be marked down,
 * across all of its checks.
 *
 * <p>Confined to the health checks' event loop.
 */
final class SilentChecks {

  /** Minimum interval between recounts of a service, which avoids recounting on every probe. */
  private static final long RECOUNT_NS = TimeUnit.SECONDS.toNanos(1);

  /** How long the mapping from nodes to instances is cached. */
  private static final long NODES_MAX_AGE_NS = TimeUnit.SECONDS.toNanos(10);

  private static final int UNGUARDED = 100;

  /** The state of one check whose latest probe got no response. */
  private static final class Silence {
    final Set<InstanceName> threatened = new HashSet<>();
    boolean held;

    /**
     * Whether the failure has been deferred before. That happens only once per period of
     * unresponsiveness.
     */
    boolean wasHeld;

    /** When the check would have become critical without the deferral. */
    long deadlineNs;

    long holdEndsNs;
  }

  /** An at-risk instance, which counts toward its service's {@link Loss}. */
  private static final class Lost {
    final Set<Silence> causes = new HashSet<>();
    long baseline;

    /** Until this time, the instance counts even if it is down. */
    long countsUntilNs;
  }

  /** A service that has at-risk instances. */
  private static final class Group {
    final Loss loss;
    final Map<InstanceName, Lost> lost = new HashMap<>();
    long countedNs;

    Group(Loss loss) {
      this.loss = loss;
    }
  }

  private final Clock clock;
  private final List<GuardedPrefix> prefixes;
  private final Outages outages;
  private final Dependents dependents;
  private final CheckMeter meter;
  private final Dangers.Danger danger;
  private final Map<CheckTask, Silence> silent = new HashMap<>();
  private final Map<ServiceName, Group> groups = new HashMap<>();
  private final Map<Namespace, Map<InstanceName, List<InstanceName>>> byNode = new HashMap<>();
  private long byNodeNs;
  private int heldCount;

  SilentChecks(Clock clock, RegistryVerticle.Holds holds, CheckMeter meter, Dangers dangers) {
    this.clock = clock;
    this.prefixes = holds.prefixes();
    this.outages = holds.outages();
    this.dependents = holds.dependents();
    this.meter = meter;
    this.danger =
        dangers.declare(
            "probes-held", "Many probed instances are unresponsive but are still marked as up");
  }

  // Tracking unresponsive checks.

  /** Records that a probe got no response, whether or not that changes the check's status. */
  void observeSilence(CheckTask task, CatalogueView view) {
    if (prefixes.isEmpty() || task.removed) {
      return;
    }
    Silence silence = silent.computeIfAbsent(task, any -> new Silence());
    if (task.instanceIsUp) {
      long nowNs = clock.nowNs();
      instancesOf(task, view, nowNs).forEach(name -> threaten(name, task, silence, view, nowNs));
    }
  }

  /** Stops tracking a check that has received a response or is no longer in the catalog. */
  void forget(CheckTask task) {
    Silence silence = silent.remove(task);
    if (silence == null) {
      return;
    }
    setHeld(silence, false);
    for (InstanceName name : silence.threatened) {
      Group group = groups.get(name.service());
      Lost lost = group == null ? null : group.lost.get(name);
      if (group != null && lost != null && lost.causes.remove(silence) && lost.causes.isEmpty()) {
        group.lost.remove(name);
        group.loss.remove(1, lost.baseline);
        group.loss.addHealthy(1);
        if (group.lost.isEmpty()) {
          group.loss.decide(clock.nowNs()); // logs the end of a deferral
          groups.remove(name.service());
        }
      }
    }
    if (silent.isEmpty()) {
      byNode.clear();
    }
  }

  /** Discards all state. Called when another member takes over. */
  void clear() {
    List.copyOf(silent.keySet()).forEach(this::forget);
  }

  // Counting each service's at-risk instances.

  private List<InstanceName> instancesOf(CheckTask task, CatalogueView view, long nowNs) {
    ServiceName service = task.instance.service();
    if (!service.ofNodes()) {
      return List.of(task.instance);
    }
    if (byNode.isEmpty() || nowNs - byNodeNs >= NODES_MAX_AGE_NS) {
      byNode.clear();
      byNodeNs = nowNs;
    }
    return byNode
        .computeIfAbsent(service.namespace(), namespace -> dependents.byNode(view, namespace))
        .getOrDefault(task.instance, List.of());
  }

  private void threaten(
      InstanceName name, CheckTask task, Silence silence, CatalogueView view, long nowNs) {
    int percent = percentOf(name);
    if (percent == UNGUARDED || !isUp(view, name)) {
      return;
    }
    Group group = groups.get(name.service());
    if (group == null) {
      group = new Group(Loss.ofProbes(describe(name.service()), percent));
      groups.put(name.service(), group);
      recount(name.service(), group, view, nowNs);
    } else if (nowNs - group.countedNs >= RECOUNT_NS) {
      recount(name.service(), group, view, nowNs);
    }
    Lost lost = group.lost.get(name);
    if (lost == null) {
      lost = new Lost();
      lost.baseline = group.loss.add(1);
      group.lost.put(name, lost);
    }
    lost.causes.add(silence);
    silence.threatened.add(name);
    // The other instances are probed within one interval, and this one must count for as long as
    // their deferrals last.
    lost.countsUntilNs = nowNs + task.intervalNs() + HoldPolicy.MAX_HOLD_NS;
  }

  private static String describe(ServiceName service) {
    return "instances of " + service.name() + " in namespace " + service.namespace();
  }

  private int percentOf(InstanceName name) {
    ByteString key = ByteString.copyFromUtf8(name.servingKey());
    return prefixes.stream()
        .filter(prefix -> prefix.groupOf(key) != null)
        .mapToInt(GuardedPrefix::percent)
        .min()
        .orElse(UNGUARDED);
  }

  /**
   * Recomputes a group's size: the instances that are up, plus those that are down but still count
   * as at risk.
   */
  private static void recount(ServiceName name, Group group, CatalogueView view, long nowNs) {
    Service service = view.service(name);
    long size = service == null ? 0 : service.up().size();
    for (Map.Entry<InstanceName, Lost> entry : List.copyOf(group.lost.entrySet())) {
      Lost lost = entry.getValue();
      if (isUp(view, entry.getKey())) {
        continue;
      }
      if (lost.countsUntilNs - nowNs > 0) {
        size++;
      } else {
        group.lost.remove(entry.getKey());
        group.loss.remove(1, lost.baseline);
      }
    }
    group.loss.resize(size);
    group.countedNs = nowNs;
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
  boolean mayBeHeld(CheckTask task) {
    Silence silence = silent.get(task);
    return silence != null && !silence.threatened.isEmpty();
  }

  /**
   * Asks the policy whether a check that is about to become critical should keep its status
   * instead.
   */
  boolean holds(CheckTask task, HoldPolicy.Kind kind) {
    Silence silence = silent.get(task);
    if (silence == null) {
      return false;
    }
    long nowNs = clock.nowNs();
    boolean groupIsLost = false;
    for (InstanceName name : silence.threatened) {
      Group group = groups.get(name.service());
      groupIsLost |= task.instanceIsUp && group != null && group.loss.decide(nowNs);
    }
    if (!silence.wasHeld) {
      silence.deadlineNs = nowNs;
    }
    History history = task.hasAnswered ? History.REGULAR : History.INHERITED;
    long lateNs = nowNs - silence.deadlineNs;
    HoldPolicy.Overdue overdue =
        new HoldPolicy.Overdue(
            kind, history, task.intervalNs(), silence.deadlineNs, lateNs, groupIsLost);
    long holdNs = HoldPolicy.holdNs(overdue, outages.recent(), nowNs);
    silence.holdEndsNs = nowNs + holdNs;
    setHeld(silence, holdNs > 0);
    return silence.held;
  }

  /** Returns when a check's deferral ends, or {@link Long#MAX_VALUE} if none is in effect. */
  long holdEndsNs(CheckTask task) {
    Silence silence = silent.get(task);
    return silence != null && silence.held && silence.holdEndsNs - clock.nowNs() > 0
        ? silence.holdEndsNs
        : Long.MAX_VALUE;
  }

  /**
   * Returns whether a check is unresponsive and belongs to a service in which some failure is being
   * deferred.
   */
  boolean protectsFromRemoval(CheckTask task) {
    Group group = groups.get(task.instance.service());
    return group != null
        && heldCount > 0
        && silent.containsKey(task)
        && group.lost.values().stream()
            .flatMap(lost -> lost.causes.stream())
            .anyMatch(silence -> silence.held);
  }

  private void setHeld(Silence silence, boolean held) {
    if (silence.held == held) {
      return;
    }
    silence.held = held;
    silence.wasHeld = true;
    heldCount += held ? 1 : -1;
    meter.held = heldCount;
    if (heldCount == 0) {
      danger.clear();
    } else {
      danger.raise(
          "The expiry guard is preserving their status because the members may be partitioned from"
              + " them. Check the network and DNS. The server log lists the affected services.");
    }
  }
}

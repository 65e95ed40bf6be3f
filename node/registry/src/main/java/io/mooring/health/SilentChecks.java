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

  /** The instances of nodes are looked up again after this time. */
  private static final long NODES_MAX_AGE_NS = TimeUnit.SECONDS.toNanos(10);

  private static final int UNGUARDED = 100;

  /** One check whose latest probe was silent. */
  private static final class Silence {
    final Set<InstanceName> threatened = new HashSet<>();
    boolean held;

    /** Whether it has been held, which a check is once for each silence. */
    boolean wasHeld;

    /** When it would have become critical without the hold. */
    long deadlineNs;

    long holdEndsNs;
  }

  /** An instance that is part of the loss of its service. */
  private static final class Lost {
    final Set<Silence> causes = new HashSet<>();
    long baseline;

    /** Until then it counts even if it is down. */
    long countsUntilNs;
  }

  /** A service with instances that are lost. */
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

  // Which checks are silent.

  /** Records that a probe was silent, whether or not that changes a status. */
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

  /** Forgets a check that has answered, or has left the catalogue. */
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
          group.loss.decide(clock.nowNs()); // logs the end of a hold
          groups.remove(name.service());
        }
      }
    }
    if (silent.isEmpty()) {
      byNode.clear();
    }
  }

  /** Forgets everything, when another member takes over. */
  void clear() {
    List.copyOf(silent.keySet()).forEach(this::forget);
  }

  // The loss of each service.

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
    // The others are probed within an interval, and their hold needs this one to count.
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

  /** A group consists of the instances that are up, and of those that are down and still lost. */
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

  // Whether checks are held.

  /** Returns whether a check threatens an instance, without which it cannot be held. */
  boolean mayBeHeld(CheckTask task) {
    Silence silence = silent.get(task);
    return silence != null && !silence.threatened.isEmpty();
  }

  /** Asks the policy whether a check that would now become critical keeps its status instead. */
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

  /** Returns when the hold of a check ends; {@link Long#MAX_VALUE} if that is not ahead. */
  long holdEndsNs(CheckTask task) {
    Silence silence = silent.get(task);
    return silence != null && silence.held && silence.holdEndsNs - clock.nowNs() > 0
        ? silence.holdEndsNs
        : Long.MAX_VALUE;
  }

  /** Returns whether a check is silent in a service for which some check is held. */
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

package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Instance.Kind;
import io.mooring.it.registry.model.Listing.Entry;
import io.mooring.it.registry.model.Listing.Status;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the registry must list, by what its clients were told and what became of the instances. It
 * makes no call.
 *
 * <p>After an instance has failed or recovered, the old status and the new one are both right until
 * a countdown of ticks is over.
 */
final class Model {

  /** The interval of heartbeats, probes and deltas, as is the default of Eureka. */
  static final Duration TICK = Duration.ofSeconds(30);

  /** The TTL of all leases. */
  static final int TTL_TICKS = 3;

  /** A lease has its TTL, and under a new leader an election timeout more. */
  static final int EXPIRY_TICKS = TTL_TICKS + 1;

  /** A first probe may come anywhere in its interval. */
  private static final int PROBE_TICKS = 2;

  /** For so long after a member's trouble, the dead may be kept with those that it has affected. */
  static final int GRACE_TICKS = 10;

  /**
   * What the cluster could do during a tick.
   *
   * @param newLeader leases and probes have begun again
   * @param canConfirm two members that probe were connected, or the only one ran
   * @param full the store took no write that adds something
   */
  record Conditions(boolean newLeader, boolean canConfirm, boolean full) {}

  private static final class Expected {
    boolean healthy = true;
    boolean everFailed;

    /** The operator's weight, or 0. */
    int weight;

    final Set<Door> drainedThrough = EnumSet.noneOf(Door.class);

    /** The statuses from before the last change of health, which are right for some more ticks. */
    final Set<Status> outdated = EnumSet.noneOf(Status.class);

    int ticksLeft;
  }

  private final Map<Instance, Expected> instances = new LinkedHashMap<>();
  private int graceTicksLeft;

  List<Instance> instances() {
    return List.copyOf(instances.keySet());
  }

  boolean isHealthy(Instance instance) {
    return instances.get(instance).healthy;
  }

  /** Whether the instance may have expired. */
  boolean mayBeGone(Instance instance) {
    return instance.kind() == Kind.EUREKA && !isHealthy(instance);
  }

  Set<Door> drainedThrough(Instance instance) {
    return instances.get(instance).drainedThrough;
  }

  /** Whether no countdown runs, so that each instance has only one right status. */
  boolean isAtRest() {
    return instances.values().stream().allMatch(expected -> expected.outdated.isEmpty());
  }

  // What has happened.

  void registered(Instance instance) {
    Expected expected = new Expected();
    instances.put(instance, expected);
    if (instance.kind().isProbed()) {
      allowForAWhile(instance, Status.STARTING);
    }
  }

  void deregistered(Instance instance) {
    instances.remove(instance);
  }

  void failed(Instance instance) {
    instances.get(instance).healthy = false;
    instances.get(instance).everFailed = true;
    allowForAWhile(instance, Status.UP);
  }

  void recovered(Instance instance) {
    instances.get(instance).healthy = true;
    allowForAWhile(instance, Status.DOWN);
  }

  void drained(Instance instance, Door door) {
    drainedThrough(instance).add(door);
  }

  void undrained(Instance instance) {
    drainedThrough(instance).clear();
  }

  void weighed(Instance instance, int weight) {
    instances.get(instance).weight = weight;
  }

  /** A member has fallen silent, or the cluster had no leader. */
  void troubled() {
    graceTicksLeft = GRACE_TICKS;
  }

  private void allowForAWhile(Instance instance, Status old) {
    instances.get(instance).outdated.add(old);
    instances.get(instance).ticksLeft = countdownOf(instance);
  }

  private static int countdownOf(Instance instance) {
    return instance.kind().isProbed() ? PROBE_TICKS : EXPIRY_TICKS;
  }

  void tick(Conditions conditions) {
    instances.forEach((instance, expected) -> {
      if (conditions.newLeader || isExcused(instance, expected, conditions)) {
        expected.ticksLeft = countdownOf(instance);
      } else if (--expected.ticksLeft <= 0) {
        expected.outdated.clear();
      }
    });
    graceTicksLeft--;
  }

  private boolean isExcused(Instance instance, Expected expected, Conditions conditions) {
    if (expected.healthy) {
      return conditions.full;
    }
    return instance.kind().isProbed() ? !conditions.canConfirm : graceTicksLeft > 0;
  }

  // What must be listed.

  /** Checks a list that has every acknowledged write. */
  void check(Listing listing) {
    instances.forEach((instance, expected) -> check(instance, expected, listing));
    for (Entry entry : listing.entries()) {
      if (instances.keySet().stream().noneMatch(instance -> instance.port() == entry.port())) {
        throw Breach.ifLasting("G1", "%s is listed, but was deregistered or refused", entry);
      }
    }
    instances
        .keySet()
        .removeIf(
            instance -> mayBeGone(instance) && listing.find(instance).status() == Status.ABSENT);
  }

  private int weightOf(Instance instance, Listing listing) {
    if (instances.get(instance).weight != 0) {
      return instances.get(instance).weight;
    }
    boolean hasConsulDefault =
        instance.kind().door == Door.CONSUL
            && !instance.statesConsulWeights()
            && instances.keySet().stream()
                .filter(other -> other.service().equals(instance.service()))
                .anyMatch(other ->
                    other.statesConsulWeights() && listing.find(other).status() == Status.UP);
    return hasConsulDefault ? 1 : instance.weight();
  }

  private void check(Instance instance, Expected expected, Listing listing) {
    Entry listed = listing.find(instance);
    Set<Status> allowed = allowed(instance, expected);
    Status status = listed.status();
    if (!allowed.contains(status)) {
      String problem = "%s is %s, and should be %s".formatted(instance, status, allowed);
      if (expected.healthy && isOut(status) && !expected.everFailed) {
        throw Breach.of("G2", "%s: it has been running all the time", problem);
      }
      boolean drainIsRight = (status == Status.DRAINED) != expected.drainedThrough.isEmpty();
      if (!expected.healthy && drainIsRight) {
        throw Breach.ifLasting("G3", "%s: it is dead", problem);
      }
      throw Breach.ifLasting(isOut(status) ? "G2" : "G1", "%s", problem);
    }
    int weight = weightOf(instance, listing);
    if (status != Status.ABSENT && listed.weight() != weight) {
      throw Breach.ifLasting(
          "G1", "%s has the weight %s, not %s", instance, listed.weight(), weight);
    }
  }

  private static Set<Status> allowed(Instance instance, Expected expected) {
    Set<Status> allowed = EnumSet.copyOf(expected.outdated);
    if (expected.healthy) {
      allowed.add(Status.UP);
    } else {
      allowed.add(instance.kind() == Kind.EUREKA ? Status.ABSENT : Status.DOWN);
    }
    if (!expected.drainedThrough.isEmpty()) {
      // Of two reasons to get no traffic, either may show.
      allowed.remove(Status.UP);
      if (!allowed.equals(Set.of(Status.ABSENT)) || !expected.outdated.isEmpty()) {
        allowed.add(Status.DRAINED);
      }
    }
    return allowed;
  }

  /** Checks a state that an instance had at some time, however briefly. */
  void checkPassing(Entry entry) {
    instances.forEach((instance, expected) -> {
      if (instance.port() == entry.port() && !expected.everFailed && isOut(entry.status())) {
        throw Breach.of(
            "G2", "%s was %s, and has been running all the time", instance, entry.status());
      }
    });
  }

  private static boolean isOut(Status status) {
    return status == Status.DOWN || status == Status.ABSENT;
  }
}

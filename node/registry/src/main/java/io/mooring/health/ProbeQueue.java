package io.mooring.health;

import io.mooring.catalogue.Namespace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Shares the probe slots fairly among the checks that are due, so that hanging probes delay neither
 * other namespaces nor other services (G3, G9).
 *
 * <p>Each service has a lane, and lanes are served round-robin. That alone is not enough, because a
 * hanging probe keeps its slot for seconds, so some slots must always stay free. As with the
 * dynamic buffer thresholds in a network switch, a namespace may use up to {@link #SHARE_FACTOR} ×
 * the free slots, and a lane up to {@link #SHARE_FACTOR} × its namespace's remaining allowance. Of
 * 1,000 slots, one namespace gets at most 800, and one lane 762.
 *
 * <p>A namespace's checks that are known to be unresponsive share one lane, regardless of service,
 * because their instances are already down. Confined to the health checks' event loop.
 */
final class ProbeQueue {

  private static final int SHARE_FACTOR = 4;

  /** The service name for the lane of unresponsive checks. No real service has an empty name. */
  private static final String UNRESPONSIVE_LANE = "";

  private record LaneName(Namespace namespace, String service) {}

  private static final class Lane {
    final LaneName name;
    final Queue<CheckTask> due = new ArrayDeque<>(1);
    int running;

    Lane(LaneName name) {
      this.name = name;
    }
  }

  private final int maxSlots;

  /** The lanes that have a waiting or running task. */
  private final Map<LaneName, Lane> lanes = new HashMap<>();

  /** The lanes that have a waiting task, in round-robin order. */
  private final Set<Lane> roundRobin = new LinkedHashSet<>();

  private final Map<CheckTask, Lane> running = new HashMap<>();
  private final Map<Namespace, Integer> runningByNamespace = new HashMap<>();

  ProbeQueue(int maxSlots) {
    this.maxSlots = maxSlots;
  }

  /** Adds a task that is due. */
  void add(CheckTask task) {
    String service =
        task.isKnownUnresponsive() ? UNRESPONSIVE_LANE : task.instance.service().name();
    LaneName name = new LaneName(task.instance.service().namespace(), service);
    Lane lane = lanes.computeIfAbsent(name, Lane::new);
    lane.due.add(task);
    roundRobin.add(lane);
  }

  /**
   * Returns the tasks that may start now. Each occupies a slot until it is {@link #release
   * released}.
   */
  List<CheckTask> admit() {
    List<CheckTask> admitted = new ArrayList<>();
    // No slot is freed during this call, so a lane that gets no slot now need not be visited again.
    for (Queue<Lane> round = new ArrayDeque<>(roundRobin); !round.isEmpty(); ) {
      Lane lane = round.remove();
      if (!hasSlot(lane)) {
        continue;
      }
      CheckTask task = lane.due.remove();
      lane.running++;
      running.put(task, lane);
      runningByNamespace.merge(lane.name.namespace, 1, Integer::sum);
      admitted.add(task);
      roundRobin.remove(lane);
      if (!lane.due.isEmpty()) {
        roundRobin.add(lane);
        round.add(lane);
      }
    }
    return admitted;
  }

  private boolean hasSlot(Lane lane) {
    int free = maxSlots - running.size();
    int freeForNamespace =
        SHARE_FACTOR * free - runningByNamespace.getOrDefault(lane.name.namespace, 0);
    return lane.running < SHARE_FACTOR * freeForNamespace;
  }

  /** Frees a task's slot. */
  void release(CheckTask task) {
    Lane lane = running.remove(task);
    if (lane != null) {
      lane.running--;
      runningByNamespace.computeIfPresent(lane.name.namespace, (same, n) -> n == 1 ? null : n - 1);
      dropIfUnused(lane);
    }
  }

  /** Removes and returns the tasks that have not started. */
  List<CheckTask> drain() {
    List<CheckTask> drained = new ArrayList<>();
    for (Lane lane : roundRobin) {
      drained.addAll(lane.due);
      lane.due.clear();
      dropIfUnused(lane);
    }
    roundRobin.clear();
    return drained;
  }

  private void dropIfUnused(Lane lane) {
    if (lane.running == 0 && lane.due.isEmpty()) {
      lanes.remove(lane.name);
    }
  }

  /** Returns whether any task is waiting for a slot. */
  boolean hasWaiting() {
    return !roundRobin.isEmpty();
  }

  /** Returns whether no task is waiting or running. */
  boolean isEmpty() {
    return lanes.isEmpty();
  }

  /** Returns how long the most overdue task has been waiting, or 0 if none is waiting. */
  long delayNs(long nowNs) {
    long delayNs = 0;
    for (Lane lane : roundRobin) {
      delayNs = Math.max(delayNs, nowNs - lane.due.element().dueNs);
    }
    return delayNs;
  }
}

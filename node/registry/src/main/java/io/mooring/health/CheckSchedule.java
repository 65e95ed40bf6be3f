package io.mooring.health;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The checks for which the leader keeps the time, as the catalogue has them: probes, and critical
 * checks that will remove their instance. Every member follows them, so that it can take over.
 * Confined to one loop.
 */
final class CheckSchedule {

  /** One check of one instance. */
  static final class Task {
    final InstanceName instance;
    private final long number;

    /** As it is stored. */
    HealthCheck check;

    long criticalSinceNs;

    /** Results in a row: positive if they have passed, and negative if they have failed. */
    int streak;

    /** Failures that have changed nothing. */
    int repeats;

    private long dueNs;
    private boolean spread;
    private boolean removed;

    private Task(InstanceName instance, HealthCheck check, long number) {
      this.instance = instance;
      this.check = check;
      this.number = number;
    }

    long dueNs() {
      return dueNs;
    }
  }

  private final boolean probing;
  private final RandomGenerator random;
  private final Map<InstanceName, List<Task>> tasks = new HashMap<>();

  /** Without those that are running. */
  private final TreeSet<Task> waiting =
      new TreeSet<>(Comparator.comparingLong(Task::dueNs).thenComparingLong(task -> task.number));

  private final CatalogueCursor cursor;
  private long nextNumber;

  /** Creates an empty schedule, which has probes only if this member may make any. */
  CheckSchedule(CatalogueCursor cursor, boolean probing, RandomGenerator random) {
    this.cursor = cursor;
    this.probing = probing;
    this.random = random;
  }

  /** Returns whether a change may concern a schedule. */
  static boolean isConcerned(Change change) {
    return !change.instance().checks().isEmpty()
        || (change.before() != null && !change.before().checks().isEmpty());
  }

  boolean isEmpty() {
    return tasks.isEmpty();
  }

  /** Returns the most results in a row that a probe needs. */
  int longestStreak() {
    return tasks.values().stream()
        .flatMap(List::stream)
        .map(task -> task.check.probe())
        .mapToInt(probe -> probe == null ? 1 : Math.max(probe.passes(), probe.failures()))
        .max()
        .orElse(1);
  }

  /** Catches up with the catalogue. */
  void follow(long nowNs) {
    Set<InstanceName> changed = new HashSet<>();
    CatalogueView view =
        cursor.deliver(
            new CatalogueCursor.Follower() {
              @Override
              public void reset(CatalogueView whole) {
                changed.addAll(tasks.keySet());
                addChecked(whole, changed);
              }

              @Override
              public void changed(Change change) {
                if (isConcerned(change)) {
                  changed.add(new InstanceName(change.service(), change.instance().id()));
                }
              }
            });
    changed.forEach(name -> update(name, view.instance(name), nowNs));
  }

  private static void addChecked(CatalogueView view, Set<InstanceName> names) {
    for (TreeCursor<Service> services = view.services().cursor(); services.next(); ) {
      for (TreeCursor<Instance> all = services.value().instances().cursor(); all.next(); ) {
        if (!all.value().checks().isEmpty()) {
          names.add(new InstanceName(services.value().fullName(), all.value().id()));
        }
      }
    }
  }

  private void update(InstanceName name, @Nullable Instance instance, long nowNs) {
    List<Task> before = new ArrayList<>(tasks.getOrDefault(name, List.of()));
    List<Task> after = new ArrayList<>(1);
    for (HealthCheck check : instance == null ? List.<HealthCheck>of() : instance.checks()) {
      if (check.probe() != null
          ? probing
          : check.state() == HealthCheck.State.CRITICAL && check.removeAfterMs() > 0) {
        after.add(taskOf(name, check, before, nowNs));
      }
    }
    for (Task gone : before) {
      gone.removed = true;
      waiting.remove(gone);
    }
    tasks.compute(name, (same, old) -> after.isEmpty() ? null : after);
  }

  /** Takes the task of a check out of those that its instance has had, or makes a new one. */
  private Task taskOf(InstanceName name, HealthCheck check, List<Task> before, long nowNs) {
    for (Task task : before) {
      if (task.check.with(check.state(), check.reason()).equals(check)) {
        before.remove(task);
        if (task.check.state() != HealthCheck.State.CRITICAL) {
          task.criticalSinceNs = nowNs;
        }
        task.check = check;
        return task;
      }
    }
    Task task = new Task(name, check, nextNumber++);
    task.criticalSinceNs = nowNs;
    plan(task, check.probe() == null ? removalNs(task) : nowNs);
    return task;
  }

  /** Starts all times again, as a new leader does. */
  void restart(long nowNs) {
    for (Task task : List.copyOf(waiting)) {
      waiting.remove(task);
      task.criticalSinceNs = nowNs;
      task.streak = 0;
      task.spread = false;
      finish(task, nowNs);
    }
  }

  /** Returns the task that is due first; null if none is waiting. */
  @Nullable Task first() {
    return waiting.isEmpty() ? null : waiting.first();
  }

  /** Takes a task out until it is {@linkplain #finish finished}. */
  void begin(Task task) {
    waiting.remove(task);
  }

  /** Plans the next run of a task. Checks that have arrived together do not stay together. */
  void finish(Task task, long nowNs) {
    Probe probe = task.check.probe();
    if (probe == null) {
      plan(task, Math.max(removalNs(task), nowNs + TimeUnit.SECONDS.toNanos(1)));
      return;
    }
    long intervalNs = TimeUnit.MILLISECONDS.toNanos(probe.intervalMs());
    long missed = task.spread ? Math.max(0, nowNs - task.dueNs) / intervalNs : 0;
    plan(
        task,
        task.spread
            ? task.dueNs + (missed + 1) * intervalNs
            : nowNs + 1 + random.nextLong(intervalNs));
    task.spread = true;
  }

  /** Returns when a check that stays critical removes its instance. */
  static long removalNs(Task task) {
    return task.criticalSinceNs + TimeUnit.MILLISECONDS.toNanos(task.check.removeAfterMs());
  }

  private void plan(Task task, long dueNs) {
    task.dueNs = dueNs;
    if (!task.removed) {
      waiting.add(task);
    }
  }
}

package io.mooring.health;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the catalog's checks that need a timer: probes, and critical checks that will remove
 * their instance. Every member tracks these checks, so that any member can take over running them.
 *
 * <p>Each probe gets a random offset within its interval, so that thousands of probes don't start
 * together after a restart or an election. Only a check without a result is due immediately,
 * because its instance is waiting to come up. Confined to one event loop.
 */
final class CheckSchedule {

  /** The delay between attempts to remove an instance. */
  private static final long REMOVAL_RETRY_DELAY_NS = TimeUnit.SECONDS.toNanos(1);

  private final CatalogueCursor cursor;
  private final CatalogueCursor nodeCursor;
  private final boolean probesEnabled;
  private final RandomGenerator random;
  private final Consumer<CheckTask> onTaskRemoved;
  private final Map<InstanceName, List<CheckTask>> tasks = new HashMap<>();

  /**
   * The scheduled tasks, by due time. Excludes tasks that were {@linkplain #pollDue polled} and
   * have not been {@linkplain #scheduleNext rescheduled} yet.
   */
  private final TreeSet<CheckTask> scheduled =
      new TreeSet<>(
          Comparator.comparingLong((CheckTask task) -> task.dueNs)
              .thenComparingLong(task -> task.sequence));

  private long nextSequence;

  /**
   * Creates an empty schedule.
   *
   * @param probesEnabled whether probes are enabled on this member; if not, they are never
   *     scheduled
   * @param onTaskRemoved called for each task whose check is no longer in the catalog
   */
  CheckSchedule(
      CatalogueCursor cursor,
      CatalogueCursor nodeCursor,
      boolean probesEnabled,
      RandomGenerator random,
      Consumer<CheckTask> onTaskRemoved) {
    this.onTaskRemoved = onTaskRemoved;
    this.cursor = cursor;
    this.nodeCursor = nodeCursor;
    this.probesEnabled = probesEnabled;
    this.random = random;
  }

  /** Returns whether a change can affect the schedule. */
  static boolean isRelevant(Change change) {
    return !change.instance().checks().isEmpty()
        || (change.before() != null && !change.before().checks().isEmpty());
  }

  boolean isEmpty() {
    return tasks.isEmpty();
  }

  /**
   * Returns the largest number of consecutive results that any probe needs to change its status.
   */
  int maxConsecutiveResults() {
    return tasks.values().stream()
        .flatMap(List::stream)
        .map(task -> task.check.probe())
        .mapToInt(
            probe -> probe == null ? 1 : Math.max(probe.passThreshold(), probe.failureThreshold()))
        .max()
        .orElse(1);
  }

  // Following the catalog.

  /** Catches up with the catalog, and returns the view that the tasks now reflect. */
  CatalogueView catchUp(long nowNs) {
    Set<InstanceName> changed = new HashSet<>();
    Set<InstanceName> registered = new HashSet<>();
    CatalogueCursor.ChangeConsumer consumer =
        new CatalogueCursor.ChangeConsumer() {
          @Override
          public void reset(CatalogueView fullView) {
            changed.addAll(tasks.keySet());
            addInstancesWithChecks(fullView, changed);
          }

          @Override
          public void applyChange(Change change) {
            if (isRelevant(change)) {
              InstanceName name = new InstanceName(change.service(), change.instance().id());
              changed.add(name);
              if (change.before() == null) {
                registered.add(name);
              }
            }
          }
        };
    CatalogueView view = cursor.deliver(consumer);
    nodeCursor.deliver(view, consumer);
    changed.forEach(name -> update(name, view.instance(name), nowNs));
    registered.forEach(
        name -> tasks.getOrDefault(name, List.of()).forEach(it -> it.seenNs = nowNs));
    return view;
  }

  private static void addInstancesWithChecks(CatalogueView view, Set<InstanceName> names) {
    for (Service service : view.servicesAndNodes()) {
      for (Instance instance : service.allInstances()) {
        if (!instance.checks().isEmpty()) {
          names.add(new InstanceName(service.fullName(), instance.id()));
        }
      }
    }
  }

  private void update(InstanceName name, @Nullable Instance instance, long nowNs) {
    List<CheckTask> before = new ArrayList<>(tasks.getOrDefault(name, List.of()));
    List<CheckTask> after = new ArrayList<>(1);
    if (instance != null) {
      for (HealthCheck check : instance.checks()) {
        if (needsTask(check)) {
          CheckTask task = takeOrCreateTask(name, check, before, nowNs);
          task.instanceIsUp = instance.status() == Status.UP;
          after.add(task);
        }
      }
    }
    for (CheckTask removedTask : before) {
      removedTask.removed = true;
      scheduled.remove(removedTask);
      onTaskRemoved.accept(removedTask);
    }
    tasks.compute(name, (same, old) -> after.isEmpty() ? null : after);
  }

  private boolean needsTask(HealthCheck check) {
    if (check.probe() != null) {
      return probesEnabled;
    }
    return check.leadsToRemoval();
  }

  /**
   * Removes the check's existing task from {@code before} and returns it. A check that is new,
   * redefined or {@linkplain HealthCheck#restartCount restarted} gets a new task with fresh timers.
   */
  private CheckTask takeOrCreateTask(
      InstanceName name, HealthCheck check, List<CheckTask> before, long nowNs) {
    for (CheckTask task : before) {
      if (task.check.differsOnlyInResults(check)) {
        before.remove(task);
        if (!task.isCritical()) {
          task.criticalSinceNs = nowNs;
        }
        task.check = check;
        return task;
      }
    }
    CheckTask task = new CheckTask(name, check, nextSequence++);
    restartTask(task, nowNs);
    return task;
  }

  // Scheduling.

  /** Restarts all timers, for a member that has just taken over the checks. */
  void restart(long nowNs) {
    for (CheckTask task : List.copyOf(scheduled)) {
      scheduled.remove(task);
      restartTask(task, nowNs);
    }
  }

  private void restartTask(CheckTask task, long nowNs) {
    task.resetResults(nowNs);
    task.jittered = false;
    if (task.check.probe() == null) {
      add(task, task.removalDeadlineNs());
    } else if (task.check.state() == HealthCheck.State.PENDING) {
      add(task, nowNs);
    } else {
      scheduleNext(task, nowNs, Long.MAX_VALUE);
    }
  }

  /** Returns whether any task is due by the given time. */
  boolean hasDue(long byNs) {
    return !scheduled.isEmpty() && scheduled.first().dueNs <= byNs;
  }

  /** Removes and returns the most overdue task, or null if none is due. */
  @Nullable CheckTask pollDue(long nowNs) {
    return hasDue(nowNs) ? scheduled.pollFirst() : null;
  }

  /**
   * Schedules the next run of a task that is not currently scheduled. Missed runs are skipped.
   *
   * @param latestNs an upper bound for a probe's due time, even if that is before its interval has
   *     elapsed
   */
  void scheduleNext(CheckTask task, long nowNs, long latestNs) {
    Probe probe = task.check.probe();
    if (probe == null) {
      add(task, Math.max(task.removalDeadlineNs(), nowNs + REMOVAL_RETRY_DELAY_NS));
      return;
    }
    long intervalNs = task.intervalNs();
    long dueNs;
    if (task.jittered) {
      long missed = Math.max(0, nowNs - task.dueNs) / intervalNs;
      dueNs = task.dueNs + (missed + 1) * intervalNs;
    } else {
      dueNs = nowNs + 1 + random.nextLong(intervalNs);
      task.jittered = true;
    }
    add(task, Math.min(dueNs, latestNs));
  }

  private void add(CheckTask task, long dueNs) {
    task.dueNs = dueNs;
    if (!task.removed) {
      scheduled.add(task);
    }
  }
}

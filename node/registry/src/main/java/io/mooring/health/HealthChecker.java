package io.mooring.health;

import io.mooring.api.error.EtcdError;
import io.mooring.base.OpenFiles;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.outage.DeferralPolicy;
import io.mooring.registry.leader.LeaderTask;
import io.mooring.registry.leader.TaskAssignment;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checks that are due, while this member is the leader or stands in for a leader that
 * cannot probe.
 *
 * <pre>
 *  CheckSchedule       is the check due?
 *    ▼
 *  ProbeQueue          is a slot free?
 *    ▼
 *  Prober              probe the instance
 *    ▼
 *  PartitionedChecks   does a cut between regions explain a failure?
 *    ▼
 *  IndirectProbes      have other members confirm a failure
 *    ▼
 *  CheckTask           enough consecutive results?
 *    ▼
 *  UnresponsiveChecks  does the expiry guard defer the change?
 *    ▼
 *  write the new status
 * </pre>
 *
 * <p>The status is stored in the instance's key and changes only as the result of a check, so a
 * restart or a leader change does not affect it. No timer runs while there are no checks. Confined
 * to one event loop.
 */
final class HealthChecker implements LeaderTask.Job {

  /**
   * Once a check is critical, additional failures have no effect until the instance is due for
   * removal. Until then, another member confirms only every third failure.
   */
  private static final int CONFIRM_EVERY = 3;

  /**
   * Probes start in batches at multiples of this interval, because a wakeup costs as much as a
   * probe.
   */
  private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How often to check which member is responsible while no probe is due. */
  private static final long IDLE_TICK_NS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Loop loop;
  private final Clock clock;
  private final Catalogue catalogue;
  private final InstanceRegistrar registrar;
  private final ProbePolicy policy;
  private final Prober prober;
  private final CheckMeter meter;
  private final IndirectProbes indirectProbes;
  private final UnresponsiveChecks unresponsive;
  private final PartitionedChecks partitioned;
  private final RegistryVerticle.GuardComponents guardComponents;
  private final CatalogueCursor cursor;
  private final CatalogueCursor nodeCursor;
  private final CheckSchedule schedule;
  private final ProbeQueue queue = new ProbeQueue(OpenFiles.MAX_PROBES);
  private final LeaderTask leaderTask;
  private final List<Promise<Void>> awaitingIdle = new ArrayList<>();

  HealthChecker(
      Loop loop,
      RegistryVerticle.Components components,
      InstanceRegistrar registrar,
      Prober prober,
      UnresponsiveChecks unresponsive) {
    this.loop = loop;
    this.clock = components.clock();
    this.catalogue = components.catalogue();
    this.registrar = registrar;
    this.policy = components.policy();
    this.prober = prober;
    this.meter = components.meter();
    this.indirectProbes = new IndirectProbes(loop, components.cluster());
    this.unresponsive = unresponsive;
    this.partitioned =
        new PartitionedChecks(
            loop, components, (task, view) -> unresponsive.instancesOf(task, view, clock.nowNs()));
    this.guardComponents = components.guardComponents();
    this.cursor = new CatalogueCursor(catalogue);
    this.nodeCursor = cursor.newNodeCursor();
    SplittableRandom random = new SplittableRandom(components.cluster().memberId());
    this.schedule =
        new CheckSchedule(cursor, nodeCursor, !policy.isDisabled(), random, unresponsive::forget);
    TaskAssignment assignment = components.cluster().assignment();
    this.leaderTask =
        new LeaderTask(
            loop, () -> assignment.termIfResponsible(TaskAssignment.PROBES), this::periodNs, this);
  }

  /**
   * Starts following the catalog's checks. Changes to instances without checks don't wake the event
   * loop.
   */
  void open() {
    cursor.onRelevantChange(loop, CheckSchedule::isRelevant, this::wake);
    nodeCursor.onRelevantChange(loop, CheckSchedule::isRelevant, this::wake);
    wake();
  }

  void close() {
    cursor.pause();
    nodeCursor.pause();
    leaderTask.close();
  }

  private void wake() {
    schedule.catchUp(clock.nowNs());
    leaderTask.wake();
    if (queue.isEmpty()) {
      List<Promise<Void>> idle = List.copyOf(awaitingIdle);
      awaitingIdle.clear();
      idle.forEach(Promise::complete);
    }
  }

  // LeaderTask.Job.

  @Override
  public void start() {
    schedule.restart(clock.nowNs());
  }

  @Override
  public Future<?> tick() {
    long nowNs = clock.nowNs();
    schedule.catchUp(nowNs);
    for (CheckTask due; (due = schedule.pollDue(nowNs)) != null; ) {
      queue.add(due);
    }
    queue.admit().forEach(this::run);
    meter.delayNs = queue.delayNs(nowNs);
    return Future.succeededFuture();
  }

  @Override
  public void stop() {
    queue.drain().forEach(task -> schedule.scheduleNext(task, clock.nowNs(), Long.MAX_VALUE));
    unresponsive.clear();
    meter.delayNs = 0;
  }

  @Override
  public boolean isIdle() {
    return schedule.isEmpty();
  }

  private long periodNs() {
    boolean dueSoon = queue.hasWaiting() || schedule.hasDue(clock.nowNs() + IDLE_TICK_NS);
    return leaderTask.isRunning() && dueSoon ? TICK_NS : IDLE_TICK_NS;
  }

  // Running one task.

  private void run(CheckTask task) {
    Future.succeededFuture(task)
        .compose(this::check)
        .onComplete(done -> {
          if (done.cause() instanceof NotProbedException) {
            meter.skipped.increment();
          }
          if (done.failed()) {
            policy.warn(
                "cannot run a health check, so its status is unchanged: "
                    + done.cause().getMessage());
          }
          queue.release(task);
          schedule.scheduleNext(task, clock.nowNs(), unresponsive.deferralEndNs(task));
          if (!awaitingIdle.isEmpty()) {
            loop.execute(this::wake);
          }
        });
  }

  private Future<Void> check(CheckTask task) {
    Probe probe = task.check.probe();
    if (task.removed) {
      return Future.succeededFuture(); // removed while it was waiting for a slot
    }
    if (probe == null) {
      return removeIfDue(task);
    }
    // A failure would be ignored, and waiting for it would take a slot from the other regions.
    boolean isPointless =
        task.check.state() == HealthCheck.State.PASSING && partitioned.isInLostRegion(task);
    return unlessForgiven(
        task,
        isPointless,
        () -> prober.probe(probe).compose(result -> excludeCut(task, probe, result)));
  }

  /** Handles a probe's result, unless it is a failure that a cut between regions explains. */
  private Future<Void> excludeCut(CheckTask task, Probe probe, ProbeResult localResult) {
    (localResult.isCritical() ? meter.failed : meter.passed).increment();
    if (!localResult.isCritical()) {
      return handleLocalResult(task, probe, localResult);
    }
    boolean mayMarkDown = !task.isCritical() && task.nextFailureReachesThreshold(probe);
    Future<Void> known =
        mayMarkDown ? partitioned.awaitContact(task, localResult) : Future.succeededFuture();
    return known.compose(done ->
        unlessForgiven(
            task,
            partitioned.explains(task, localResult),
            () -> handleLocalResult(task, probe, localResult)));
  }

  /** Forgives a partitioned check's failures unless a lock depends on it, or else continues. */
  private Future<Void> unlessForgiven(
      CheckTask task, boolean isPartitioned, Supplier<Future<Void>> next) {
    if (!isPartitioned) {
      return next.get();
    }
    return kindOf(task)
        .compose(kind -> {
          if (kind == DeferralPolicy.Kind.LOCK) {
            return next.get();
          }
          unresponsive.forget(task); // so that its service doesn't look lost in other regions
          task.forgiveFailures(clock.nowNs());
          return Future.succeededFuture();
        });
  }

  private Future<Void> handleLocalResult(CheckTask task, Probe probe, ProbeResult localResult) {
    if (!leaderTask.isRunning()) {
      return Future.succeededFuture(); // another member has taken over
    }
    trackResponsiveness(task, localResult);
    if (!localResult.isCritical()) {
      task.overruled = false;
      return applyResult(task, probe, localResult);
    }
    if (!needsConfirmation(task, probe)) {
      var _ = task.recordResult(localResult, probe); // below the threshold, or already critical
      return Future.succeededFuture();
    }
    return indirectProbes
        .confirm(probe, localResult)
        .compose(confirmed -> {
          task.overruled = !confirmed.isCritical();
          if (task.overruled) {
            meter.overruled.increment();
          }
          return applyResult(task, probe, confirmed);
        });
  }

  private void trackResponsiveness(CheckTask task, ProbeResult result) {
    if (result.isUnresponsive()) {
      unresponsive.recordUnresponsive(task, schedule.catchUp(clock.nowNs()));
    } else {
      task.hasResponded = true;
      task.seenNs = clock.nowNs();
      unresponsive.forget(task);
    }
  }

  /** Decides whether another member must confirm a probe that failed on this member. */
  private boolean needsConfirmation(CheckTask task, Probe probe) {
    if (task.overruled) {
      return true; // local results are unreliable, so use the other members' results
    }
    if (!task.nextFailureReachesThreshold(probe)) {
      return false;
    }
    boolean hasEffect = !task.isCritical() || task.isRemovalDue(clock.nowNs());
    // The instance may have recovered, and be unreachable only from this member.
    return hasEffect || ++task.repeatedFailures % CONFIRM_EVERY == 0;
  }

  /** Records a pass or a confirmed failure, and applies any resulting status change or removal. */
  private Future<Void> applyResult(CheckTask task, Probe probe, ProbeResult result) {
    if (!leaderTask.isRunning()) {
      return Future.succeededFuture();
    }
    trackResponsiveness(task, result);
    if (!task.recordResult(result, probe)) {
      return Future.succeededFuture();
    }
    if (result.state() == task.check.state()) {
      return removeIfDue(task);
    }
    if (!unresponsive.mayDefer(task)) {
      return writeStatus(task, result);
    }
    return kindOf(task)
        .compose(kind ->
            !leaderTask.isRunning() || unresponsive.shouldDefer(task, kind)
                ? Future.succeededFuture()
                : writeStatus(task, result));
  }

  /** Reads the store to determine whether a lock depends on the check. */
  private Future<DeferralPolicy.Kind> kindOf(CheckTask task) {
    String checkId = task.check.id();
    Supplier<DeferralPolicy.Kind> read =
        () ->
            guardComponents
                .dependents()
                .kindOfProbe(
                    catalogue.view(), guardComponents.engine().get(), task.instance, checkId);
    return guardComponents.readers().submit(loop, read, EtcdError.TOO_MANY_REQUESTS);
  }

  private Future<Void> writeStatus(CheckTask task, ProbeResult result) {
    return edit(
        task,
        (stored, check) ->
            check.state() == result.state()
                ? stored
                : stored.putCheck(check.withResult(result.state(), result.reason())));
  }

  private Future<Void> removeIfDue(CheckTask task) {
    if (unresponsive.protectsFromRemoval(task) || partitioned.protectsFromRemoval(task)) {
      task.criticalSinceNs = clock.nowNs();
    }
    if (!task.isRemovalDue(clock.nowNs())) {
      return Future.succeededFuture();
    }
    long restartCount = task.check.restartCount();
    return edit(
        task,
        (stored, check) ->
            check.leadsToRemoval() && check.restartCount() == restartCount ? null : stored);
  }

  /**
   * Edits the instance if it still has the check, and waits until the write has reached the
   * catalog.
   */
  private Future<Void> edit(
      CheckTask task, BiFunction<InstanceDraft, HealthCheck, @Nullable InstanceDraft> edit) {
    HealthCheck scheduledCheck = task.check;
    Requester member = registrar.memberRequester().forHealthCheck();
    return registrar
        .edit(
            member,
            task.instance,
            stored -> {
              HealthCheck check = stored == null ? null : stored.check(scheduledCheck.id());
              return stored != null && check != null && check.hasSameTarget(scheduledCheck)
                  ? edit.apply(stored, check)
                  : stored;
            })
        .compose(written -> catalogue.current(loop))
        .mapEmpty();
  }

  // Test support.

  /**
   * Returns the largest number of probe rounds that any status change needs, plus one for the
   * change to take effect.
   */
  int roundsToChangeStatus() {
    return schedule.isEmpty() ? 1 : schedule.maxConsecutiveResults() + 1;
  }

  /** Returns a future that completes when no check is running or due. */
  Future<Void> whenIdle() {
    Promise<Void> idle = loop.promise();
    var _ =
        catalogue
            .current(loop)
            .onComplete(current -> {
              awaitingIdle.add(idle);
              wake();
            });
    return idle.future();
  }
}

package io.mooring.health;

import io.mooring.base.Limits;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.eventloop.Loop;
import io.mooring.registry.leader.Duties;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checks that are due while this member leads.
 *
 * <pre>
 *   due ──► probe ──► another status than the stored one? ──► write it
 *             │                      ▲
 *             └─ failed ──► a second member probes
 * </pre>
 *
 * <p>The status is in the instance's key, and only a result changes it. So a restart or a new
 * leader changes nothing. Without checks it has no timer. Confined to one loop.
 */
final class HealthChecker implements LeaderTask.Duty {

  /** Of the failures of a check that is critical already. */
  private static final int SECOND_OPINION_EVERY = 3;

  /** Probes start together at multiples of this, since a wake-up costs as much as a probe. */
  private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Between two looks at which member leads. */
  private static final long IDLE_NS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Loop loop;
  private final Catalogue catalogue;
  private final InstanceRegistrar registrar;
  private final ProbePolicy policy;
  private final Prober prober;
  private final Witnesses witnesses;
  private final CheckSchedule schedule;
  private final CheckMeter meter;
  private final CatalogueCursor cursor;
  private final LeaderTask leadership;
  private final List<Promise<Void>> awaitingIdle = new ArrayList<>();
  private int running;
  private long skippedNs;

  HealthChecker(
      Loop loop, RegistryVerticle.Parts parts, InstanceRegistrar registrar, Prober prober) {
    this.loop = loop;
    RegistryVerticle.Cluster cluster = parts.cluster();
    this.catalogue = parts.catalogue();
    this.registrar = registrar;
    this.policy = parts.policy();
    this.prober = prober;
    this.witnesses = new Witnesses(cluster, registrar);
    this.cursor = new CatalogueCursor(catalogue);
    this.leadership =
        new LeaderTask(loop, () -> cluster.duties().termOf(Duties.PROBES), this::periodNs, this);
    this.schedule =
        new CheckSchedule(cursor, !policy.isOff(), new SplittableRandom(cluster.memberId()));
    this.meter = parts.meter();
  }

  /** Begins to follow the checks. Changes without checks do not wake its loop. */
  void open() {
    cursor.onRelevantChange(loop, CheckSchedule::isConcerned, this::wake);
    wake();
  }

  void close() {
    cursor.pause();
    leadership.close();
  }

  private void wake() {
    leadership.wake();
    if (running == 0) {
      List<Promise<Void>> idle = List.copyOf(awaitingIdle);
      awaitingIdle.clear();
      idle.forEach(Promise::complete);
    }
  }

  private long nowNs() {
    return loop.nowNs() + skippedNs;
  }

  @Override
  public void start() {
    schedule.restart(nowNs());
  }

  @Override
  public Future<?> tick() {
    long nowNs = nowNs();
    schedule.follow(nowNs);
    CheckSchedule.Task next = schedule.first();
    while (next != null && next.dueNs() <= nowNs && running < Limits.PROBES) {
      begin(next);
      next = schedule.first();
    }
    meter.delayNs = next == null ? 0 : Math.max(0, nowNs - next.dueNs());
    return Future.succeededFuture();
  }

  @Override
  public void stop() {
    meter.delayNs = 0;
  }

  @Override
  public boolean isIdle() {
    schedule.follow(nowNs()); // also on a follower, which may have to take over
    return schedule.isEmpty();
  }

  private long periodNs() {
    CheckSchedule.Task next = leadership.isOnDuty() ? schedule.first() : null;
    return next != null && next.dueNs() - nowNs() < IDLE_NS ? TICK_NS : IDLE_NS;
  }

  private void begin(CheckSchedule.Task task) {
    schedule.begin(task);
    running++;
    Probe probe = task.check.probe();
    (probe == null ? removeIfDue(task) : run(task, probe))
        .onComplete(
            done -> {
              if (done.cause() instanceof NotProbedException) {
                meter.skipped.increment();
              }
              if (done.failed()) {
                policy.warn("a health check keeps its status: " + done.cause().getMessage());
              }
              running--;
              schedule.finish(task, nowNs());
              if (!awaitingIdle.isEmpty()) {
                loop.execute(this::wake);
              }
            });
  }

  private Future<Void> run(CheckSchedule.Task task, Probe probe) {
    return prober
        .probe(probe)
        .compose(
            own -> {
              (own.isCritical() ? meter.failed : meter.passed).increment();
              task.streak =
                  own.isCritical()
                      ? Math.max(-probe.failures(), Math.min(0, task.streak) - 1)
                      : Math.min(probe.passes(), Math.max(0, task.streak) + 1);
              if (task.streak < probe.passes() && -task.streak < probe.failures()) {
                return Future.succeededFuture();
              }
              boolean news = own.state() != task.check.state() || isRemovalDue(task);
              // The leader alone may be unable to reach an instance that has recovered.
              boolean again =
                  own.isCritical() && !news && ++task.repeats % SECOND_OPINION_EVERY == 0;
              return own.isCritical() && (news || again)
                  ? confirm(task, probe, own)
                  : record(task, own);
            });
  }

  private Future<Void> confirm(CheckSchedule.Task task, Probe probe, Verdict own) {
    return witnesses
        .confirm(probe, own)
        .compose(
            second -> {
              if (!second.isCritical()) {
                meter.overruled.increment();
                return record(task, second);
              }
              return record(task, own).compose(done -> removeIfDue(task));
            });
  }

  private Future<Void> record(CheckSchedule.Task task, Verdict verdict) {
    HealthCheck probed = task.check;
    if (verdict.state() == probed.state()) {
      return Future.succeededFuture();
    }
    return edit(
        task,
        (stored, check) ->
            check.state() == verdict.state()
                ? stored
                : stored.put(check.with(verdict.state(), verdict.reason())));
  }

  private boolean isRemovalDue(CheckSchedule.Task task) {
    return task.check.state() == HealthCheck.State.CRITICAL
        && task.check.removeAfterMs() > 0
        && nowNs() >= CheckSchedule.removalNs(task);
  }

  private Future<Void> removeIfDue(CheckSchedule.Task task) {
    return isRemovalDue(task)
        ? edit(task, (stored, check) -> check.state() == HealthCheck.State.CRITICAL ? null : stored)
        : Future.succeededFuture();
  }

  /** Edits the instance if it still has the check, and waits until the catalogue has the result. */
  private Future<Void> edit(
      CheckSchedule.Task task, BiFunction<Draft, HealthCheck, @Nullable Draft> edit) {
    HealthCheck known = task.check;
    return registrar
        .edit(
            registrar.asRoot(),
            task.instance,
            stored -> {
              HealthCheck check = stored == null ? null : stored.check(known.id());
              return stored != null && check != null && check.continues(known)
                  ? edit.apply(stored, check)
                  : stored;
            })
        .compose(written -> catalogue.current(loop))
        .mapEmpty();
  }

  /** Lets time pass at once, in as many steps as results in a row need, and runs what is due. */
  Future<Void> skip(long ns) {
    return idle().compose(idle -> skip(ns, schedule.isEmpty() ? 1 : schedule.longestStreak() + 1));
  }

  private Future<Void> skip(long ns, int steps) {
    skippedNs += ns / steps;
    return idle()
        .compose(idle -> steps == 1 ? Future.succeededFuture() : skip(ns - ns / steps, steps - 1));
  }

  /** Returns a future for the moment at which nothing is running or due. */
  Future<Void> idle() {
    Promise<Void> idle = loop.promise();
    var unused =
        catalogue
            .current(loop)
            .onComplete(
                current -> {
                  awaitingIdle.add(idle);
                  wake();
                });
    return idle.future();
  }
}

package io.mooring.health;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.storage.MvccEngine;
import io.mooring.base.HealthWarnings;
import io.mooring.base.OpenFiles;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.OrphanedOverrideSweeper;
import io.mooring.catalogue.control.Reconciler;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.auth.Access;
import io.mooring.outage.GuardedPrefix;
import io.mooring.outage.OutageHistory;
import io.mooring.read.ReaderPool;
import io.mooring.registry.leader.MemberSurvey;
import io.mooring.registry.leader.RegistrySettings;
import io.mooring.registry.leader.TaskAssignment;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the registry's background tasks: {@link Reconciler}, {@link OrphanedOverrideSweeper}, {@link
 * HealthChecker} and {@link MemberSurvey}. It has a dedicated event loop if probes are enabled.
 */
public final class RegistryVerticle extends VerticleBase {

  /**
   * The verticle's dependencies.
   *
   * @param registrars creates the registrar for an event loop
   */
  public record Components(
      Clock clock,
      MemberSurvey.Cluster cluster,
      Catalogue catalogue,
      ProbePolicy policy,
      Function<Loop, InstanceRegistrar> registrars,
      CheckMeter meter,
      RegistrySettings settings,
      GuardComponents guardComponents,
      HealthWarnings warnings) {}

  /**
   * What the expiry guard needs in order to defer probe failures.
   *
   * @param prefixes the expiry guard's prefixes; if there are none, no failure is deferred
   * @param engine supplies the live storage engine, which only reader threads may read
   */
  public record GuardComponents(
      List<GuardedPrefix> prefixes,
      OutageHistory outages,
      Dependents dependents,
      ReaderPool readers,
      Supplier<MvccEngine> engine) {}

  private record RunningTasks(
      Loop loop,
      Reconciler reconciler,
      OrphanedOverrideSweeper orphans,
      HealthChecker checker,
      Prober prober,
      MemberSurvey survey) {}

  private final Components components;
  private final UnresponsiveChecks unresponsive;
  private final HealthWarnings.HealthWarning settingsMismatchWarning;
  private volatile @Nullable RunningTasks runningTasks;

  /** The number of probes in flight on behalf of other members. */
  private int peerProbesInFlight;

  public RegistryVerticle(Components components) {
    this.components = components;
    this.unresponsive =
        new UnresponsiveChecks(
            components.clock, components.guardComponents, components.meter, components.warnings);
    this.settingsMismatchWarning = MemberSurvey.declareWarning(components.warnings);
    if (!components.policy.isDisabled()) {
      components.cluster.assignment().offer(TaskAssignment.PROBES);
    }
  }

  @Override
  public Future<?> start() {
    VertxLoop loop = new VertxLoop(context);
    InstanceRegistrar registrar = components.registrars.apply(loop);
    Prober prober = new Prober(loop, components.policy);
    RunningTasks tasks =
        new RunningTasks(
            loop,
            new Reconciler(loop, registrar, components.catalogue.reconcileQueue()),
            new OrphanedOverrideSweeper(loop, components.clock, components.catalogue, registrar),
            new HealthChecker(loop, components, registrar, prober, unresponsive),
            prober,
            new MemberSurvey(
                loop, components.cluster, components.settings, settingsMismatchWarning));
    if (!components.cluster.assignment().takesJobs()) {
      tasks.reconciler.leaveToMembers();
    }
    tasks.reconciler.start();
    tasks.orphans.start();
    tasks.checker.open();
    tasks.survey.start();
    runningTasks = tasks;
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    RunningTasks tasks = runningTasks;
    runningTasks = null;
    if (tasks != null) {
      tasks.orphans.stop();
      tasks.checker.close();
      tasks.survey.close();
    }
    return Future.succeededFuture();
  }

  /**
   * Registers the peer query handlers that respond to the member survey and run probes for other
   * members, subject to this member's own policy. Both fail until the verticle has started, by
   * which time the compatibility APIs have offered their leader tasks.
   */
  public void addTo(PeerQueries peerQueries) {
    peerQueries.register(
        MemberSurvey.TOPIC,
        Access.Privilege.ROOT,
        (call, none) ->
            onLoop(call.loop(), tasks -> Future.succeededFuture(tasks.survey.respond())));
    peerQueries.register(
        IndirectProbes.TOPIC,
        Access.Privilege.ROOT,
        (call, probe) ->
            onLoop(call.loop(), tasks -> probeForPeer(tasks.prober, Probe.parse(probe))));
  }

  private Future<JsonObject> probeForPeer(Prober prober, Probe probe) {
    if (peerProbesInFlight >= OpenFiles.MAX_PROBES) {
      return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
    }
    peerProbesInFlight++;
    return prober
        .probe(probe)
        .andThen(done -> peerProbesInFlight--)
        .map(IndirectProbes::toJson)
        .recover(cause ->
            Future.failedFuture(
                new TransportError(Code.FAILED_PRECONDITION, "mooring: " + cause.getMessage())
                    .exception()));
  }

  /**
   * Determines whether this member is responsible for probes, and runs those that are due.
   *
   * @return the number of probe rounds that a test must allow for any status to change
   */
  public Future<Integer> runProbeRound(Loop caller) {
    return onLoop(
        caller,
        tasks ->
            tasks
                .survey
                .refresh()
                .compose(known -> tasks.checker.whenIdle())
                .map(idle -> tasks.checker.roundsToChangeStatus()));
  }

  /** Completes when all due probes have run and their results have been applied. */
  public Future<Void> whenProbed(Loop caller) {
    return onLoop(caller, tasks -> tasks.checker.whenIdle());
  }

  /** Completes when the instances reflect every write that this member has applied. */
  public Future<Void> whenSettled(Loop caller) {
    return onLoop(
        caller,
        tasks ->
            components
                .catalogue
                .current(tasks.loop)
                .compose(view -> tasks.reconciler.whenIdle())
                .compose(idle -> tasks.orphans.sweepIfDue())
                .compose(swept -> tasks.checker.whenIdle()));
  }

  private <T> Future<T> onLoop(Loop caller, Function<RunningTasks, Future<T>> work) {
    RunningTasks tasks = runningTasks;
    if (tasks == null) {
      return Future.failedFuture(EtcdError.STOPPED.exception());
    }
    Promise<T> result = caller.promise();
    tasks.loop.execute(() -> Future.succeededFuture(tasks).compose(work).onComplete(result));
    return result.future();
  }
}

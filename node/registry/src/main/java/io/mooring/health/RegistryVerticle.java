package io.mooring.health;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.base.Limits;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.Reconciler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.auth.Access;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.registry.leader.Duties;
import io.mooring.service.inquiry.Inquiries;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a member does for the registry without a request: the {@link Reconciler}, and the {@link
 * HealthChecker}. With probes it has an event loop of its own.
 */
public final class RegistryVerticle extends VerticleBase {

  /** This member among the others. */
  public record Cluster(
      long memberId,
      Consensus consensus,
      MemberLinks links,
      Duties duties,
      Supplier<Inquiries> inquiries) {}

  /**
   * What it works with.
   *
   * @param registrars creates the registrar of a loop
   */
  public record Parts(
      Cluster cluster,
      Catalogue catalogue,
      ProbePolicy policy,
      Function<Loop, InstanceRegistrar> registrars,
      CheckMeter meter) {}

  private record Started(Loop loop, Reconciler reconciler, HealthChecker checker, Prober prober) {}

  private final Parts parts;
  private volatile @Nullable Started started;

  /** Probes for other members that are under way. */
  private int witnessing;

  public RegistryVerticle(Parts parts) {
    this.parts = parts;
  }

  @Override
  public Future<?> start() {
    VertxLoop loop = new VertxLoop(context);
    InstanceRegistrar registrar = parts.registrars.apply(loop);
    Prober prober = new Prober(loop, parts.policy);
    Started all =
        new Started(
            loop,
            new Reconciler(loop, registrar, parts.catalogue.reconcileQueue()),
            new HealthChecker(loop, parts, registrar, prober),
            prober);
    all.reconciler.start();
    all.checker.open();
    started = all;
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    Started all = started;
    started = null;
    if (all != null) {
      all.checker.close();
    }
    return Future.succeededFuture();
  }

  /** Repeats the probes that the leader asks for, within this member's own policy. */
  public void addTo(Inquiries inquiries) {
    inquiries.answer(
        Witnesses.TOPIC,
        Access.Need.ROOT,
        (call, probe) -> onLoop(call.loop(), all -> witness(all.prober, Probe.parse(probe))));
  }

  private Future<JsonObject> witness(Prober prober, Probe probe) {
    if (witnessing >= Limits.PROBES) {
      return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
    }
    witnessing++;
    return prober
        .probe(probe)
        .andThen(done -> witnessing--)
        .map(Witnesses::toJson)
        .recover(
            cause ->
                Future.failedFuture(
                    new TransportError(Code.FAILED_PRECONDITION, "mooring: " + cause.getMessage())
                        .exception()));
  }

  /**
   * Lets time pass at once for probes; completes when those that were due have had their effect.
   */
  public Future<Void> skip(Loop caller, long ns) {
    return onLoop(caller, all -> all.checker.skip(ns));
  }

  /** Completes when all that this member has applied has had its effect on the instances. */
  public Future<Void> settled(Loop caller) {
    return onLoop(
        caller,
        all ->
            parts
                .catalogue
                .current(all.loop)
                .compose(view -> all.reconciler.idle())
                .compose(idle -> all.checker.idle()));
  }

  private <T> Future<T> onLoop(Loop caller, Function<Started, Future<T>> work) {
    Started all = started;
    if (all == null) {
      return Future.failedFuture(EtcdError.STOPPED.exception());
    }
    Promise<T> result = caller.promise();
    all.loop.execute(() -> Future.succeededFuture(all).compose(work).onComplete(result));
    return result.future();
  }
}

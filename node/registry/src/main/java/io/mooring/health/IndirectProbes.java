package io.mooring.health;

import io.mooring.base.Check;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Loop;
import io.mooring.registry.leader.MemberSurvey;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks other members to repeat a probe that failed on this member. Otherwise, one member with a
 * faulty network could mark every instance down.
 *
 * <p>Any response from the instance, healthy or not, outweighs the lack of one. If the instance
 * responded to this member, one other member is asked, and the next is asked only if that member is
 * slow, fails or gets no response. If the instance was unresponsive, all members are asked
 * concurrently, and the first that gets a response decides. The result therefore does not depend on
 * which member is next in the rotation. Confined to the health checks' event loop.
 */
final class IndirectProbes {

  static final String TOPIC = "probe";

  /** Added to the probe's timeout to cover the round trip to the other member. */
  private static final long MARGIN_NS = TimeUnit.SECONDS.toNanos(1);

  /** How long to wait before also asking the next member, because a hung member stays connected. */
  private static final long HEDGE_DELAY_NS = TimeUnit.SECONDS.toNanos(1);

  private final Loop loop;
  private final MemberSurvey.Cluster cluster;
  private int rotation;

  IndirectProbes(Loop loop, MemberSurvey.Cluster cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  /**
   * Returns the confirmed result, which is this member's own if there is no other voting member.
   * Fails with a {@link NotProbedException} if no other member provides a result.
   */
  Future<ProbeResult> confirm(Probe probe, ProbeResult localResult) {
    List<Long> others = new ArrayList<>(cluster.consensus().view().members().voters());
    others.remove(Long.valueOf(cluster.memberId()));
    if (others.isEmpty()) {
      return Future.succeededFuture(localResult);
    }
    others.removeIf(id -> cluster.links().connectedNs(id) < 0);
    Collections.rotate(others, rotation++);
    return new Confirmation(probe, localResult, others.iterator()).start();
  }

  /** The peer queries that confirm one failed probe. */
  private final class Confirmation {
    private final Probe probe;
    private final ProbeResult localResult;
    private final Iterator<Long> remainingMembers;
    private final Promise<ProbeResult> result = Promise.promise();
    private Loop.@Nullable Timer hedgeTimer;
    private int pending;
    private boolean confirmedUnresponsive;

    Confirmation(Probe probe, ProbeResult localResult, Iterator<Long> remainingMembers) {
      this.probe = probe;
      this.localResult = localResult;
      this.remainingMembers = remainingMembers;
    }

    Future<ProbeResult> start() {
      do {
        askNext();
      } while (localResult.isUnresponsive() && remainingMembers.hasNext());
      return result.future().andThen(done -> cancelHedgeTimer());
    }

    private void askNext() {
      cancelHedgeTimer();
      if (remainingMembers.hasNext()) {
        pending++;
        hedgeTimer = loop.timer(HEDGE_DELAY_NS, this::askNext);
        ask(remainingMembers.next(), probe).onComplete(response -> onResponse(response.result()));
      } else if (pending == 0 && confirmedUnresponsive) {
        result.tryComplete(localResult);
      } else if (pending == 0) {
        result.tryFail(
            new NotProbedException(
                "no other member can confirm the failed probe; set --health-check-networks on every"
                    + " member"));
      }
    }

    /** Handles a member's result, which is null if that member did not provide one. */
    private void onResponse(@Nullable ProbeResult probeResult) {
      pending--;
      if (probeResult != null && !probeResult.isUnresponsive()) {
        result.tryComplete(
            probeResult.isCritical() && !localResult.isUnresponsive() ? localResult : probeResult);
      } else if (!result.future().isComplete()) {
        confirmedUnresponsive |= probeResult != null;
        askNext();
      }
    }

    private void cancelHedgeTimer() {
      if (hedgeTimer != null) {
        hedgeTimer.cancel();
      }
    }
  }

  private Future<ProbeResult> ask(long memberId, Probe probe) {
    Requester root =
        Requester.member(loop)
            .withTimeout(TimeUnit.MILLISECONDS.toNanos(probe.timeoutMs()) + MARGIN_NS);
    return cluster
        .peerQueries()
        .get()
        .query(root.context(), memberId, TOPIC, probe.toJson())
        .map(IndirectProbes::parseResult);
  }

  static JsonObject toJson(ProbeResult probeResult) {
    return new JsonObject()
        .put("status", probeResult.state().text())
        .put("reason", probeResult.reason());
  }

  private static ProbeResult parseResult(JsonObject response) {
    return new ProbeResult(
        Check.present(
            HealthCheck.State.named(response.getString("status")),
            "unknown check status in the probe response"),
        response.getString("reason"));
  }
}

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
 * responded to this member, one other member is asked, and the next only if that one fails or is
 * slow. If the instance was unresponsive, all members are asked concurrently, and the first that
 * gets a response decides. The result therefore does not depend on which member is next in the
 * rotation. Confined to the health checks' event loop.
 */
final class Witnesses {

  static final String TOPIC = "probe";

  /** Added to the probe's timeout to cover the round trip to the other member. */
  private static final long MARGIN_NS = TimeUnit.SECONDS.toNanos(1);

  /** How long to wait before also asking the next member, because a hung member stays connected. */
  private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(1);

  private final Loop loop;
  private final MemberSurvey.Cluster cluster;
  private int turn;

  Witnesses(Loop loop, MemberSurvey.Cluster cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  /**
   * Returns the confirmed result, which is this member's own if there is no other voting member.
   * Fails with a {@link NotProbedException} if no other member provides a result.
   */
  Future<Verdict> confirm(Probe probe, Verdict own) {
    List<Long> others = new ArrayList<>(cluster.consensus().view().members().voters());
    others.remove(Long.valueOf(cluster.memberId()));
    if (others.isEmpty()) {
      return Future.succeededFuture(own);
    }
    others.removeIf(id -> cluster.links().connectedNs(id) < 0);
    Collections.rotate(others, turn++);
    return new Confirmation(probe, own, others.iterator()).start();
  }

  /** The peer queries that confirm one failed probe. */
  private final class Confirmation {
    private final Probe probe;
    private final Verdict own;
    private final Iterator<Long> unasked;
    private final Promise<Verdict> result = Promise.promise();
    private Loop.@Nullable Timer patience;
    private int awaited;
    private boolean confirmedBySilence;

    Confirmation(Probe probe, Verdict own, Iterator<Long> unasked) {
      this.probe = probe;
      this.own = own;
      this.unasked = unasked;
    }

    Future<Verdict> start() {
      do {
        askNext();
      } while (own.isSilence() && unasked.hasNext());
      return result.future().andThen(done -> cancelPatience());
    }

    private void askNext() {
      cancelPatience();
      if (unasked.hasNext()) {
        awaited++;
        patience = loop.timer(PATIENCE_NS, this::askNext);
        ask(unasked.next(), probe).onComplete(answer -> answered(answer.result()));
      } else if (awaited == 0 && confirmedBySilence) {
        result.tryComplete(own);
      } else if (awaited == 0) {
        result.tryFail(
            new NotProbedException(
                "no other member can confirm the failed probe; set --health-check-networks on every"
                    + " member"));
      }
    }

    /**
     * Handles a member's response. {@code verdict} is null if that member did not provide a result.
     */
    private void answered(@Nullable Verdict verdict) {
      awaited--;
      if (verdict != null && !verdict.isSilence()) {
        result.tryComplete(verdict.isCritical() && !own.isSilence() ? own : verdict);
      } else if (!result.future().isComplete()) {
        confirmedBySilence |= verdict != null;
        askNext();
      }
    }

    private void cancelPatience() {
      if (patience != null) {
        patience.cancel();
      }
    }
  }

  private Future<Verdict> ask(long memberId, Probe probe) {
    Requester root =
        Requester.member(loop)
            .withTimeout(TimeUnit.MILLISECONDS.toNanos(probe.timeoutMs()) + MARGIN_NS);
    return cluster
        .inquiries()
        .get()
        .ask(root.context(), memberId, TOPIC, probe.toJson())
        .map(Witnesses::verdictIn);
  }

  static JsonObject toJson(Verdict verdict) {
    return new JsonObject().put("status", verdict.state().text()).put("reason", verdict.reason());
  }

  private static Verdict verdictIn(JsonObject answer) {
    return new Verdict(
        Check.present(HealthCheck.State.named(answer.getString("status")), "a known status"),
        answer.getString("reason"));
  }
}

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
 * The other members, which repeat a probe that has failed here: one member with a bad network would
 * otherwise take every instance away.
 *
 * <p>An answer of the instance, good or bad, is worth more than its silence. So if the instance has
 * answered this member, one witness is asked, and a further one only if that fails or is slow. If
 * the instance was silent, all are asked at once, and the first that gets an answer decides. The
 * result then does not depend on whose turn it is. Confined to the loop of the checks.
 */
final class Witnesses {

  static final String TOPIC = "probe";

  /** For the way to the other member and back. */
  private static final long MARGIN_NS = TimeUnit.SECONDS.toNanos(1);

  /** The next witness is asked after this time, since a member that hangs stays connected. */
  private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(1);

  private final Loop loop;
  private final MemberSurvey.Cluster cluster;
  private int turn;

  Witnesses(Loop loop, MemberSurvey.Cluster cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  /**
   * Returns the verdict that counts; in a cluster of one voter that is this member's own. Fails
   * with a {@link NotProbedException} if no other member gives one.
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

  /** The questions about one failed probe. */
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

    /** The verdict is null if the witness has made no probe. */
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

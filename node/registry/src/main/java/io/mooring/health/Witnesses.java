package io.mooring.health;

import io.mooring.base.Check;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The other members, which repeat a probe that has failed on the leader: one member with a bad
 * network would otherwise take every instance away. Confined to the loop of the checks.
 */
final class Witnesses {

  static final String TOPIC = "probe";

  /** For the way to the other member and back. */
  private static final long MARGIN_NS = TimeUnit.SECONDS.toNanos(1);

  private final RegistryVerticle.Cluster cluster;
  private final InstanceRegistrar registrar;
  private int turn;

  Witnesses(RegistryVerticle.Cluster cluster, InstanceRegistrar registrar) {
    this.cluster = cluster;
    this.registrar = registrar;
  }

  /**
   * Returns the verdict of another member, or in a cluster of one voter the leader's own. Fails
   * with a {@link NotProbedException} if none gives one.
   */
  Future<Verdict> confirm(Probe probe, Verdict own) {
    List<Long> others = new ArrayList<>(cluster.consensus().view().members().voters());
    others.remove(Long.valueOf(cluster.memberId()));
    if (others.isEmpty()) {
      return Future.succeededFuture(own);
    }
    others.removeIf(id -> cluster.links().connectedNs(id) < 0);
    Collections.rotate(others, turn++);
    return ask(probe, others.iterator());
  }

  private Future<Verdict> ask(Probe probe, Iterator<Long> members) {
    if (!members.hasNext()) {
      return Future.failedFuture(
          new NotProbedException(
              "no other member repeats a probe that has failed; each needs"
                  + " --health-check-networks"));
    }
    CallContext root = registrar.asRoot();
    long deadlineNs =
        root.loop().nowNs() + TimeUnit.MILLISECONDS.toNanos(probe.timeoutMs()) + MARGIN_NS;
    return cluster
        .inquiries()
        .get()
        .ask(
            new CallContext(root.loop(), deadlineNs, root.credentials(), false),
            members.next(),
            TOPIC,
            probe.toJson())
        .map(Witnesses::verdictIn)
        .recover(none -> ask(probe, members));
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

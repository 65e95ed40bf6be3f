package io.mooring.it.registry.model;

import static io.mooring.testing.JsonClient.base64;

import io.mooring.it.registry.model.Http.Reply;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** The members of a run, and what is wrong with them. */
final class Faults implements AutoCloseable {

  private static final int CATALOGUE_BYTES = 2 << 20;
  private static final String CROWD = "/namespaces/crowd/";

  /** The members and their flags. */
  enum Shape {
    ONE,
    THREE,

    /** As during a rollout, the last member neither probes nor serves Consul's clients. */
    THREE_THAT_DIFFER
  }

  enum Trouble {
    HUNG,
    DEAD,
    CUT_OFF
  }

  private final Shape shape;
  private final MooringCluster cluster;
  private final Map<ClusterMember, Trouble> troubles = new HashMap<>();
  private ClusterMember fullMember;
  private boolean crowded;

  Faults(Shape shape) {
    this.shape = shape;
    int size = shape == Shape.ONE ? 1 : 3;
    MooringCluster.Builder builder =
        MooringCluster.builder()
            .members(size)
            .dns()
            .eureka()
            .flag("preset", "registry")
            .flag("catalogue-max-bytes", Integer.toString(CATALOGUE_BYTES));
    for (int index = 0; index < (shape == Shape.THREE_THAT_DIFFER ? 2 : size); index++) {
      builder.flag(index, "listen-consul", Instance.HOST + ":0");
      builder.flag(index, "health-check-networks", Instance.HOST);
    }
    cluster = builder.start();
  }

  // What clients meet.

  List<ClusterMember> members() {
    return cluster.members();
  }

  ClusterMember leader() {
    return cluster.leader();
  }

  boolean hasAllFlags(ClusterMember member) {
    return shape != Shape.THREE_THAT_DIFFER || !member.equals(cluster.member(2));
  }

  boolean serves(ClusterMember member, Door door) {
    return door != Door.JAVA && (door != Door.CONSUL || hasAllFlags(member));
  }

  boolean is(ClusterMember member, Trouble trouble) {
    return troubles.get(member) == trouble;
  }

  boolean isConnected(ClusterMember member) {
    return !troubles.containsKey(member);
  }

  boolean allAreConnected() {
    return troubles.isEmpty();
  }

  /** Returns the connected members that take any request. */
  List<ClusterMember> usable() {
    return members().stream().filter(this::isConnected).filter(this::hasAllFlags).toList();
  }

  /** Returns the next URL of a client of a door. */
  ClusterMember after(ClusterMember member, Door door) {
    ClusterMember next = members().get((members().indexOf(member) + 1) % members().size());
    return serves(next, door) ? next : after(next, door);
  }

  boolean canConfirmProbes() {
    return usable().size() >= Math.min(2, members().size());
  }

  boolean isFull() {
    return fullMember != null;
  }

  boolean isCrowded() {
    return crowded;
  }

  long term() {
    return Long.parseLong(status(leader()).getString("raftTerm"));
  }

  private static JsonObject status(ClusterMember member) {
    return Http.gateway(member).require("POST maintenance/status", "{}").object();
  }

  /** Returns when a connected member has applied every acknowledged write. */
  void catchUp(ClusterMember member) {
    Http.gateway(member).require("POST kv/range", JsonClient.key("any"));
  }

  /**
   * A log learns that an entry is committed only with a later one. So this writes one more, and a
   * member that restarts alone knows all that it knew.
   */
  void recordCommitIndex(ClusterMember member) {
    Http.gateway(member).require("POST kv/put", JsonClient.key("any"));
  }

  void advance(Duration time) {
    try {
      cluster.advance(time);
    } catch (IllegalStateException e) {
      // A busy machine may cause an election at any time. The model sees it by the term.
      if (!e.getMessage().contains("lost leadership")) {
        throw e;
      }
    }
  }

  // Faults.

  void inflict(ClusterMember member, Trouble trouble) {
    troubles.put(member, trouble);
    switch (trouble) {
      case HUNG -> member.pause();
      case DEAD -> member.kill();
      case CUT_OFF -> cluster.partition(member);
    }
  }

  /** Returns when a member that runs knows that it has no leader. */
  void awaitLeaderless(ClusterMember member) {
    Breach.eventually(() -> {
      Reply status = Http.gateway(member).send("POST maintenance/status", "{}");
      if (!status.isSuccess() || status.object().containsKey("leader")) {
        throw Breach.ifLasting("G5", "%s has no majority, and says %s", member, status);
      }
    });
  }

  /** That takes two election timeouts on the real clock, in which no tick must pass. */
  void awaitSilenceIsNoticed() {
    Breach.eventually(() -> {
      if (!leaderMissesAMember()) {
        throw Breach.ifLasting("G2", "the leader does not notice that a member is silent");
      }
    });
  }

  boolean leaderMissesAMember() {
    return members().size() > 1
        && MetricsPage.of(leader().clientUrl().getPort()).value("mooring_leases_silent_members")
            > 0;
  }

  /** Starts a dead member while the others are away. */
  void restartAlone(ClusterMember member) {
    troubles.put(member, Trouble.CUT_OFF);
    member.restart();
  }

  /** Ends the troubles of all members. */
  void heal() {
    cluster.heal();
    for (ClusterMember member : members()) {
      if (is(member, Trouble.HUNG)) {
        member.resume();
      } else if (is(member, Trouble.DEAD)) {
        member.restart();
      }
    }
    troubles.clear();
    leader();
  }

  void elect(ClusterMember member) {
    JsonObject target = JsonObject.of("targetID", Long.toUnsignedString(member.id()));
    Breach.eventually(() -> {
      Reply moved = Http.gateway(leader()).send("POST maintenance/transfer-leadership", target);
      if (!moved.isSuccess()) {
        throw Breach.ifLasting("P23", "%s does not become the leader: %s", member, moved);
      }
    });
  }

  /** Fills the disk of the leader. All members must be connected until it is freed. */
  void fillDisk() {
    fullMember = leader();
    fullMember.fillDisk();
  }

  void freeDisk() {
    fullMember.restoreDisk();
    fullMember = null;
  }

  /** Has another namespace write more instances and old drains than the whole catalogue holds. */
  void crowd() {
    crowded = true;
    String padding = "x".repeat(16_000);
    JsonObject instance =
        JsonObject.of(
            "endpoints", List.of("http://" + Instance.HOST + ":1"),
            "metadata", JsonObject.of("padding", padding));
    JsonObject drain = JsonObject.of("drain", true, "reason", padding.substring(0, 1_000));
    Http gateway = Http.gateway(leader());
    for (int batch = 0; batch < 4; batch++) {
      gateway.require("POST kv/txn", puts("services/crowd/" + batch + "-", 40, instance));
      gateway.require(
          "POST kv/txn", puts("mooring/registry/control/old/" + batch + "-", 100, drain));
    }
  }

  private static JsonObject puts(String prefix, int count, JsonObject value) {
    String encoded = base64(value.encode());
    List<JsonObject> puts =
        IntStream.range(0, count)
            .mapToObj(i -> JsonClient.key(CROWD + prefix + i).put("value", encoded))
            .map(put -> JsonObject.of("requestPut", put))
            .toList();
    return JsonObject.of("success", puts);
  }

  void disperseCrowd() {
    crowded = false;
    Http.gateway(leader())
        .require("POST kv/deleterange", JsonClient.key(CROWD).put("rangeEnd", base64(CROWD + "~")));
  }

  @Override
  public void close() {
    cluster.close();
  }
}

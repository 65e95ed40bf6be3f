package io.mooring.console;

import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.util.ReplicaIds;
import io.mooring.diagnostics.RegionJson;
import io.mooring.diagnostics.ReplicaJson;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.raft.FailureTolerance;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftStatus;
import io.mooring.raft.TermHistory;
import io.mooring.registry.web.ApiCall;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes that show all members and read replicas: {@code members} for their statistics, {@code
 * members/traffic} for the last few minutes of traffic, and {@code members/activity} for slow
 * requests and lagging watches.
 *
 * <p>A member that is down or hung must neither delay the page nor be flooded with queries. Only
 * members with a live Raft connection are queried. For {@code members}, each event loop has at most
 * one query in flight per member, regardless of how many pages are open. A request waits only
 * briefly, and a result that arrives late serves the next request. Confined to one client event
 * loop.
 */
final class MemberRoutes {

  /** How long a request waits for a peer query, measured from the start of the query. */
  private static final long MAX_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(300);

  private static final long QUERY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  /** Statistics older than this are not shown. */
  private static final long MAX_AGE_NS = TimeUnit.SECONDS.toNanos(5);

  private final Console.Dependencies dependencies;
  private final Loop loop;
  private final MemberLinks links;
  private final PeerQueries peerQueries;
  private final Map<Long, CachedStats> statsByMember = new HashMap<>();

  MemberRoutes(Console.Dependencies dependencies) {
    this.dependencies = dependencies;
    this.loop = dependencies.loop();
    this.links = dependencies.cluster().links();
    this.peerQueries = dependencies.cluster().peerQueries();
  }

  void addTo(ApiRoutes api) {
    api.get("members", Privilege.USER, call -> members());
    api.get(
        "members/activity",
        Privilege.ROOT,
        call -> queryAllMembers(call, MemberActivity.TOPIC, QUERY_TIMEOUT_NS));
    api.get(
        "members/traffic",
        Privilege.USER,
        call -> queryAllMembers(call, TrafficSampler.TOPIC, 2 * MAX_WAIT_NS));
  }

  /** This event loop's cached statistics for one member. */
  private final class CachedStats {
    private final long memberId;

    /**
     * Completes when the query in flight finishes or the wait for it times out; null if none is in
     * flight.
     */
    private @Nullable Promise<Void> inFlight;

    private @Nullable AsyncResult<JsonObject> latest;
    private long latestNs;

    CachedStats(long memberId) {
      this.memberId = memberId;
    }

    Future<Void> refresh() {
      if (inFlight != null) {
        return inFlight.future();
      }
      Promise<Void> done = loop.promise();
      inFlight = done;
      Loop.Timer waitTimer = loop.timer(MAX_WAIT_NS, done::tryComplete);
      peerQueries
          .query(context(Credentials.NONE), memberId, MemberStats.TOPIC, new JsonObject())
          .onComplete(response -> {
            waitTimer.cancel();
            inFlight = null;
            latest = response;
            latestNs = loop.nowNs();
            done.tryComplete();
          });
      return done.future();
    }

    /** Returns the member's state, plus its statistics if the state is {@code up}. */
    JsonObject read() {
      if (!isConnected(memberId)) {
        JsonObject down = new JsonObject().put("state", "down");
        dependencies
            .contacts()
            .sinceLastContactNs(memberId)
            .ifPresent(ns -> down.put("downSeconds", ns / 1e9));
        return down;
      }
      return readConnected();
    }

    JsonObject readConnected() {
      if (latest == null || latest.failed() || loop.nowNs() - latestNs > MAX_AGE_NS) {
        return new JsonObject().put("state", "silent");
      }
      return latest.result().copy().put("state", "up");
    }
  }

  private Future<JsonObject> members() {
    View view = dependencies.consensus().view();
    List<ReplicaStatus> replicas = links.replicas();
    List<Long> serving =
        replicas.stream()
            .filter(dependencies.cluster()::isServing)
            .map(ReplicaStatus::getId)
            .toList();
    statsByMember.keySet().removeIf(id -> view.members().get(id) == null && !serving.contains(id));
    List<Member> members = new ArrayList<>(view.members().list());
    members.sort(Comparator.comparing(Member::getName));
    List<CachedStats> all =
        members.stream()
            .map(each -> statsByMember.computeIfAbsent(each.getID(), CachedStats::new))
            .toList();
    Stream<CachedStats> connected =
        Stream.concat(
            all.stream().filter(each -> isConnected(each.memberId)),
            serving.stream().map(id -> statsByMember.computeIfAbsent(id, CachedStats::new)));
    return Future.all(connected.map(CachedStats::refresh).toList())
        .map(done -> describe(view, members, all.stream().map(CachedStats::read).toList()))
        .map(cluster -> cluster.put("replicas", describeReplicas(replicas)));
  }

  /** A serving replica has the state {@code up} or {@code silent}, like a connected member. */
  private JsonArray describeReplicas(List<ReplicaStatus> replicas) {
    JsonArray rows = new JsonArray();
    for (ReplicaStatus replica :
        replicas.stream().sorted(Comparator.comparing(ReplicaStatus::getName)).toList()) {
      JsonObject row =
          ReplicaJson.of(replica).put("self", replica.getId() == dependencies.member().memberId());
      if (dependencies.cluster().isServing(replica)) {
        CachedStats stats = statsByMember.computeIfAbsent(replica.getId(), CachedStats::new);
        row.mergeIn(stats.readConnected());
      }
      rows.add(row);
    }
    return rows;
  }

  private JsonObject describe(View view, List<Member> members, List<JsonObject> rows) {
    RaftStatus raft = dependencies.consensus().status();
    JsonObject leader = new JsonObject();
    for (int i = 0; i < rows.size(); i++) {
      Member member = members.get(i);
      JsonObject row = rows.get(i);
      row.put("id", hex(member.getID()))
          .put("name", member.getName())
          .put("learner", member.getIsLearner())
          .put("leader", member.getID() == raft.leaderId())
          .put("self", member.getID() == dependencies.member().memberId())
          .put("reachable", !row.getString("state").equals("down"))
          .put("clientUrls", new JsonArray(List.copyOf(member.getClientURLsList())))
          .put("peerUrls", new JsonArray(List.copyOf(member.getPeerURLsList())));
      leader = member.getID() == raft.leaderId() ? row : leader;
    }
    for (JsonObject row : rows) {
      putLag(row, leader, raft);
    }
    JsonArray alarms = new JsonArray();
    for (AlarmMember alarm : view.alarms().list(AlarmType.NONE)) {
      alarms.add(
          new JsonObject()
              .put("member", hex(alarm.getMemberID()))
              .put("type", AlarmTable.typeName(alarm)));
    }
    return new JsonObject()
        .put("clusterId", hex(dependencies.member().clusterId()))
        .put("leader", raft.leaderId() == 0 ? null : hex(raft.leaderId()))
        .put("leaderlessSeconds", dependencies.consensus().leaderlessNs() / 1e9)
        .put("term", raft.term())
        .put("terms", new JsonArray(links.terms().stream().map(MemberRoutes::toJson).toList()))
        .put("alarms", alarms)
        .put("regions", RegionJson.of(links.regions()))
        .put(
            "tolerance",
            toJson(
                FailureTolerance.seenBy(dependencies.member().memberId(), view.members(), links)))
        .put("members", new JsonArray(rows));
  }

  /**
   * Adds the number of entries by which a member lags. For a member that has not reported its
   * applied index, this falls back to the leader's match index.
   */
  private static void putLag(JsonObject row, JsonObject leader, RaftStatus localStatus) {
    if (localStatus.leaderId() == 0) {
      return;
    }
    Long applied = row.getLong("appliedIndex");
    if (applied != null) {
      row.put(
          "lag", Math.max(0, leader.getLong("commitIndex", localStatus.commitIndex()) - applied));
      return;
    }
    JsonObject matches = leader.getJsonObject("matchIndexes", new JsonObject());
    Long matchIndex = matches.getLong(row.getString("id"));
    Long leaderMatchIndex = matches.getLong(hex(localStatus.leaderId()));
    if (matchIndex != null && leaderMatchIndex != null) {
      row.put("lag", Math.max(0, leaderMatchIndex - matchIndex));
    }
  }

  private JsonObject toJson(FailureTolerance tolerance) {
    boolean unknown =
        ReplicaIds.isReplica(dependencies.member().memberId())
            && tolerance.votersUp() < tolerance.quorum();
    return new JsonObject()
        .put("voters", tolerance.voters())
        .put("up", tolerance.votersUp())
        .put("quorum", tolerance.quorum())
        .put(
            "text",
            unknown
                ? "This read replica cannot reach a quorum, so the cluster state is unknown."
                : tolerance.describe());
  }

  private static JsonObject toJson(TermHistory.Term term) {
    return new JsonObject()
        .put("term", term.term())
        .put("leader", hex(term.leaderId()))
        .put("ageSeconds", term.ageNs() / 1e9)
        .put("leaderlessSeconds", term.leaderlessNs() / 1e9);
  }

  /** Returns the responses that arrive in time, keyed by member ID. */
  private Future<JsonObject> queryAllMembers(ApiCall call, String topic, long timeoutNs) {
    return dependencies
        .cluster()
        .queryAllMembers(
            call.context(),
            dependencies.consensus().view().members(),
            topic,
            new JsonObject(),
            timeoutNs)
        .map(responses -> JsonObject.of("members", new JsonObject(new TreeMap<>(responses))));
  }

  private boolean isConnected(long memberId) {
    return memberId == dependencies.member().memberId() || links.connectedNs(memberId) >= 0;
  }

  private CallContext context(Credentials credentials) {
    return new CallContext(loop, loop.nowNs() + QUERY_TIMEOUT_NS, credentials, false);
  }

  private static String hex(long id) {
    return Long.toHexString(id);
  }
}

package io.mooring.registry.leader;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.base.HealthWarnings;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Loop;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.registry.json.Fields;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@link RegistrySettings} and {@link TaskAssignment} of the other members, and raises
 * a health warning while their settings differ from this member's.
 *
 * <p>Settings change only on restart, so each member is queried once per connection. A member whose
 * own settings are not {@linkplain RegistrySettings#inUse in use} responds to queries but sends
 * none. That is enough: if two members differ in a way that matters, at least one of them sends a
 * query. Confined to one event loop.
 */
public final class MemberSurvey {

  /** The peer query topic. */
  public static final String TOPIC = "registry";

  private static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

  /** This member's identity and its access to the rest of the cluster. */
  public record Cluster(
      long memberId,
      Consensus consensus,
      MemberLinks links,
      TaskAssignment assignment,
      Supplier<PeerQueries> peerQueries) {}

  /**
   * The outcome of querying another member.
   *
   * @param difference how that member differs, phrased to follow its name in a sentence; empty if
   *     it does not
   * @param responded false if the member did not respond, in which case it is queried again
   */
  private record Response(Set<String> jobs, String difference, boolean responded) {}

  /** The survey's state for one connection to another member. */
  private static final class PeerState {
    final long firstSeenNs;
    @Nullable Response response;
    Future<?> query = Future.succeededFuture();

    PeerState(long firstSeenNs) {
      this.firstSeenNs = firstSeenNs;
    }
  }

  private final Loop loop;
  private final Cluster cluster;
  private final RegistrySettings settings;
  private final HealthWarnings.HealthWarning warning;
  private final Map<Long, PeerState> others = new HashMap<>();
  private boolean closed;

  /**
   * Creates a survey that sends no queries until it is started.
   *
   * @param warning the health warning returned by {@link #declareWarning}
   */
  public MemberSurvey(
      Loop loop, Cluster cluster, RegistrySettings settings, HealthWarnings.HealthWarning warning) {
    this.loop = loop;
    this.cluster = cluster;
    this.settings = settings;
    this.warning = warning;
  }

  /** Declares the health warning for mismatched settings. */
  public static HealthWarnings.HealthWarning declareWarning(HealthWarnings warnings) {
    return warnings.declare("settings-differ", "Members have different registry settings");
  }

  /** Starts checking periodically for new connections. */
  public void start() {
    if (settings.inUse() && !closed) {
      var _ = refresh();
      loop.alignedTimer(PERIOD_NS, this::start);
    }
  }

  public void close() {
    closed = true;
  }

  /** Returns this member's response to another member's survey. */
  public JsonObject respond() {
    return JsonObject.of(
        "settings",
        settings.toJson(),
        "duties",
        new JsonArray(List.copyOf(cluster.assignment.offered())));
  }

  /** Queries the newly connected members. Completes when they have all responded or failed. */
  public Future<?> refresh() {
    if (!settings.inUse()) {
      return Future.succeededFuture();
    }
    long nowNs = loop.nowNs();
    // Forget members that have reconnected (the connection is younger than our entry) or
    // disconnected (the connection age is -1).
    boolean disconnected =
        others
            .entrySet()
            .removeIf(other ->
                cluster.links.connectedNs(other.getKey()) < nowNs - other.getValue().firstSeenNs);
    if (disconnected) {
      publish();
    }
    List<Future<?>> awaitedQueries = new ArrayList<>();
    for (Member member : cluster.consensus.view().members().list()) {
      long id = member.getID();
      if (id == cluster.memberId || cluster.links.connectedNs(id) < 0) {
        continue;
      }
      PeerState other = others.computeIfAbsent(id, any -> new PeerState(loop.nowNs()));
      if (other.query.isComplete() && (other.response == null || !other.response.responded)) {
        other.query = query(id, other);
        awaitedQueries.add(other.query);
      } else if (other.response == null) {
        awaitedQueries.add(other.query);
      }
    }
    return Future.join(awaitedQueries);
  }

  private Future<?> query(long memberId, PeerState other) {
    Requester root = Requester.member(loop);
    return cluster
        .peerQueries
        .get()
        .query(root.context(), memberId, TOPIC, new JsonObject())
        .map(this::parseResponse)
        .otherwise(new Response(Set.of(), "", false))
        .onSuccess(response -> {
          other.response = response;
          publish();
        });
  }

  private Response parseResponse(JsonObject json) {
    Fields response = Fields.tolerant(json);
    String flags =
        settings.differencesFrom(response.strings("settings")).stream()
            .map(flag -> "--" + flag)
            .collect(Collectors.joining(", "));
    return new Response(
        Set.copyOf(response.texts("duties")), flags.isEmpty() ? "" : "differs in " + flags, true);
  }

  private void publish() {
    Map<Long, Set<String>> jobsByMember = new HashMap<>();
    StringBuilder differences = new StringBuilder();
    for (Member member : cluster.consensus.view().members().list()) {
      PeerState other = others.get(member.getID());
      Response response = other == null ? null : other.response;
      if (response != null) {
        jobsByMember.put(member.getID(), response.jobs);
        if (!response.difference.isEmpty()) {
          differences.append("Member %s %s. ".formatted(nameOf(member), response.difference));
        }
      }
    }
    cluster.assignment.update(jobsByMember);
    if (differences.isEmpty()) {
      warning.clear();
    } else {
      warning.raise(
          differences
              + "Responses, probes and the expiry guard may vary with the member that is queried"
              + " or is the leader. Run all members with the same settings.");
    }
  }

  private static String nameOf(Member member) {
    return member.getName().isEmpty() ? Long.toHexString(member.getID()) : member.getName();
  }
}

package io.mooring.registry.leader;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.base.Dangers;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Loop;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.registry.json.Fields;
import io.mooring.service.inquiry.Inquiries;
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
 * Collects the {@link RegistrySettings} and {@link Duties} of the other members, and raises a
 * health warning while their settings differ from this member's.
 *
 * <p>Settings change only on restart, so each member is queried once per connection. A member whose
 * own settings are not {@linkplain RegistrySettings#inUse in use} responds to queries but sends
 * none. If two members differ in a way that matters, at least one of them therefore sends a query.
 * Confined to one event loop.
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
      Duties duties,
      Supplier<Inquiries> inquiries) {}

  /**
   * The outcome of querying another member.
   *
   * @param difference how that member differs, phrased to follow its name in a sentence; empty if
   *     it does not
   * @param definite false if the member did not respond, in which case it is queried again
   */
  private record Answer(Set<String> duties, String difference, boolean definite) {}

  /** The survey's state for one connection to another member. */
  private static final class Other {
    final long firstSeenNs;
    @Nullable Answer answer;
    Future<?> inquiry = Future.succeededFuture();

    Other(long firstSeenNs) {
      this.firstSeenNs = firstSeenNs;
    }
  }

  private final Loop loop;
  private final Cluster cluster;
  private final RegistrySettings settings;
  private final Dangers.Danger danger;
  private final Map<Long, Other> others = new HashMap<>();
  private boolean closed;

  /**
   * Creates a survey that sends no queries until it is started.
   *
   * @param danger the health warning returned by {@link #declareIn}
   */
  public MemberSurvey(
      Loop loop, Cluster cluster, RegistrySettings settings, Dangers.Danger danger) {
    this.loop = loop;
    this.cluster = cluster;
    this.settings = settings;
    this.danger = danger;
  }

  /** Declares the health warning for mismatched settings. */
  public static Dangers.Danger declareIn(Dangers dangers) {
    return dangers.declare("settings-differ", "Members have different registry settings");
  }

  /** Starts checking periodically for new connections. */
  public void start() {
    if (settings.inUse() && !closed) {
      var unused = refresh();
      loop.alignedTimer(PERIOD_NS, this::start);
    }
  }

  public void close() {
    closed = true;
  }

  /** Returns this member's response to another member's survey. */
  public JsonObject answer() {
    return JsonObject.of(
        "settings",
        settings.toJson(),
        "duties",
        new JsonArray(List.copyOf(cluster.duties.offered())));
  }

  /** Queries the newly connected members. Completes when they have all responded or failed. */
  public Future<?> refresh() {
    if (!settings.inUse()) {
      return Future.succeededFuture();
    }
    long nowNs = loop.nowNs();
    // Forget members that have reconnected (the connection is younger than our entry) or
    // disconnected (its age is -1).
    boolean disconnected =
        others
            .entrySet()
            .removeIf(
                other ->
                    cluster.links.connectedNs(other.getKey())
                        < nowNs - other.getValue().firstSeenNs);
    if (disconnected) {
      publish();
    }
    List<Future<?>> firstInquiries = new ArrayList<>();
    for (Member member : cluster.consensus.view().members().list()) {
      long id = member.getID();
      if (id == cluster.memberId || cluster.links.connectedNs(id) < 0) {
        continue;
      }
      Other other = others.computeIfAbsent(id, any -> new Other(loop.nowNs()));
      if (other.inquiry.isComplete() && (other.answer == null || !other.answer.definite)) {
        other.inquiry = ask(id, other);
        firstInquiries.add(other.inquiry);
      } else if (other.answer == null) {
        firstInquiries.add(other.inquiry);
      }
    }
    return Future.join(firstInquiries);
  }

  private Future<?> ask(long memberId, Other other) {
    Requester root = Requester.member(loop);
    return cluster
        .inquiries
        .get()
        .ask(root.context(), memberId, TOPIC, new JsonObject())
        .map(this::read)
        .otherwise(new Answer(Set.of(), "", false))
        .onSuccess(
            answer -> {
              other.answer = answer;
              publish();
            });
  }

  private Answer read(JsonObject json) {
    Fields answer = Fields.tolerant(json);
    String flags =
        settings.differencesFrom(answer.strings("settings")).stream()
            .map(flag -> "--" + flag)
            .collect(Collectors.joining(", "));
    return new Answer(
        Set.copyOf(answer.texts("duties")), flags.isEmpty() ? "" : "differs in " + flags, true);
  }

  private void publish() {
    Map<Long, Set<String>> duties = new HashMap<>();
    StringBuilder differences = new StringBuilder();
    for (Member member : cluster.consensus.view().members().list()) {
      Other other = others.get(member.getID());
      Answer answer = other == null ? null : other.answer;
      if (answer != null) {
        duties.put(member.getID(), answer.duties);
        if (!answer.difference.isEmpty()) {
          differences.append("Member %s %s. ".formatted(nameOf(member), answer.difference));
        }
      }
    }
    cluster.duties.update(duties);
    if (differences.isEmpty()) {
      danger.clear();
    } else {
      danger.raise(
          differences
              + "Responses, probes and the expiry guard may vary with the member that is queried"
              + " or is the leader. Run all members with the same settings.");
    }
  }

  private static String nameOf(Member member) {
    return member.getName().isEmpty() ? Long.toHexString(member.getID()) : member.getName();
  }
}

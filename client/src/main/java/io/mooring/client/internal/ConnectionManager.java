package io.mooring.client.internal;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.util.PromotedIds;
import io.mooring.api.util.ReplicaIds;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the known members and the single connection that all calls use. Confined to the event
 * loop.
 *
 * <p>After a member fails, the client backs off from it and tries the others. A member that is slow
 * to connect does not delay the attempt on the next one. A connection that is only suspected of
 * failure stays in use until another one is open.
 *
 * <p>The client never leaves a healthy member to rebalance, because any switch can have visible
 * effects: a watch may resume behind a compaction, and a serializable read may go backward.
 * Instead, each failover tries the members in a new random order, so clients that fail over
 * together spread out.
 *
 * <p>The client stays with the cluster that it first reached. An endpoint may lead to a different
 * cluster by mistake, but also after a restore, which changes the cluster ID. A configured endpoint
 * of a different cluster is therefore accepted only when every known member is {@linkplain
 * Member#isGone gone}, and that cluster has {@linkplain ClusterIdentity taken their place}. A
 * {@linkplain PromotedIds promoted read replica} is accepted immediately, and the cluster that it
 * replaced never is again.
 */
final class ConnectionManager {

  private static final System.Logger LOG = System.getLogger(ConnectionManager.class.getName());
  private static final int MAX_MEMBERS = 64;
  private static final int TICKS_TO_NEXT_DIAL = 10;
  private static final long MAX_RECONNECT_JITTER_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long an outage must last before the cluster counts as gone, in failover timeouts. */
  private static final int FAILOVER_TIMEOUTS_TO_GIVE_UP = 15;

  /**
   * An endpoint counts as gone after this many connections to it have reached a different cluster.
   * One is not enough because, behind a load balancer, another connection may still reach the
   * client's cluster.
   */
  private static final int MISMATCHES_TO_GIVE_UP = 5;

  interface Listener {
    /** Returns whether any operation is waiting for a connection. */
    boolean isWaiting();

    void onConnected(Connection connection);

    /**
     * Called when a configured endpoint reports a region. Discovered members are left out, because
     * they may be anywhere.
     */
    void onRegion(Endpoint endpoint, String region);

    /**
     * Called when connecting to every member has failed. Used only with {@link
     * ClientSettings#failFast}.
     */
    void onUnreachable();
  }

  private static final class Member {
    final Endpoint endpoint;
    final boolean configured;
    int failures;
    long nextDialNs = System.nanoTime();
    boolean dialing;
    boolean triedInRound;

    /** Whether the client has ever used a connection to this endpoint. */
    boolean used;

    /** Whether the endpoint has rejected a call as a learner, and has served none since. */
    boolean learner;

    @Nullable AttemptFailure lastFailure;

    /** The number of connections that have reached a different cluster during this failover. */
    int clusterIdMismatches;

    /** Whether the client has stopped waiting for this member to recover. */
    boolean givenUp;

    Member(Endpoint endpoint, boolean configured) {
      this.endpoint = endpoint;
      this.configured = configured;
    }

    /** Whether this endpoint is no longer expected to lead to the client's cluster. */
    boolean isGone() {
      return givenUp || clusterIdMismatches >= MISMATCHES_TO_GIVE_UP;
    }

    void backOff() {
      nextDialNs = System.nanoTime() + Backoff.delayNs(++failures);
    }
  }

  private final ClientLoop loop;
  private final ClientSettings settings;
  private final Dialer dialer;
  private final Listener listener;
  private final OutageLog outages;
  private final List<Member> members = new ArrayList<>();
  private @Nullable Connection connection;
  private @Nullable Member connectedMember;
  private boolean suspected;

  /** Whether a call was rejected for lack of a leader, and none that needs one was served since. */
  private boolean leaderless;

  private long leaderlessSinceNs;

  private @Nullable Runnable cancelTimer;

  private ClusterIdentity cluster = ClusterIdentity.UNKNOWN;

  /**
   * True from the first connection attempt until a member has served a call that needs a leader.
   */
  private boolean failingOver;

  private long failoverStartNs;

  private boolean closed;

  ConnectionManager(
      ClientLoop loop,
      ClientSettings settings,
      List<Endpoint> configured,
      Dialer dialer,
      Listener listener) {
    this.loop = loop;
    this.settings = settings;
    this.dialer = dialer;
    this.listener = listener;
    this.outages = new OutageLog(2 * settings.failoverTimeoutNs);
    add(configured, true);
  }

  private void add(List<Endpoint> endpoints, boolean configured) {
    List<Endpoint> order = new ArrayList<>(endpoints);
    if (settings.shuffleEndpoints) {
      Collections.shuffle(order);
    }
    for (Endpoint endpoint : order) {
      if ((configured || members.size() < MAX_MEMBERS)
          && members.stream().noneMatch(member -> member.endpoint.equals(endpoint))) {
        members.add(new Member(endpoint, configured));
      }
    }
  }

  @Nullable Connection connection() {
    return connection;
  }

  /** Starts connecting, unless an attempt is already in progress. */
  void connect() {
    if (cancelTimer == null) {
      dialNext();
    }
  }

  /**
   * Starts looking for another member, because the one on this connection is not serving requests.
   */
  void suspect(Connection suspectConnection) {
    if (suspectConnection == connection && connectedMember != null && !suspected) {
      suspected = true;
      connectedMember.backOff();
      recordOutageFailure();
      connect();
    }
  }

  /** Records that a member has served a call that needs a leader. */
  void onServed(Connection serving, long nowNs) {
    serving.lastServedNs = nowNs;
    outages.onServed(nowNs, serving.endpoint);
    leaderless = false;
    if (serving == connection && connectedMember != null) {
      suspected &= serving.rejectsWrites;
      connectedMember.learner = false;
      connectedMember.failures = 0;
      connectedMember.lastFailure = null;
      if (failingOver) {
        endFailover(nowNs);
      }
    }
  }

  /** Records that the member on this connection has rejected a call because it is a learner. */
  void onLearner(Connection rejecting) {
    if (rejecting == connection && connectedMember != null) {
      connectedMember.learner = true;
    }
  }

  /** Records that a member has rejected a call because it has no leader. */
  void onNoLeader() {
    if (!leaderless) {
      leaderless = true;
      leaderlessSinceNs = System.nanoTime();
    }
  }

  /** Returns whether the latest news from the cluster is that there is no leader. */
  boolean isLeaderless() {
    return leaderless;
  }

  /** Returns how long {@link #isLeaderless} has been true, or 0 if it is false. */
  long leaderlessNs() {
    return leaderless ? System.nanoTime() - leaderlessSinceNs : 0;
  }

  private void endFailover(long nowNs) {
    failingOver = false;
    for (Member member : members) {
      member.clusterIdMismatches = 0;
      member.givenUp = false;
      if (settings.shuffleEndpoints) {
        // Members are tried in order of due time, so this shuffles them.
        member.nextDialNs = nowNs - ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);
      }
    }
  }

  /** Returns whether an outage has been logged and is still ongoing. */
  boolean isOutageReported() {
    return outages.isReported();
  }

  /** Describes why the client could not connect to each member. */
  String describeConnectFailures() {
    return members.stream()
        .filter(member -> member.lastFailure != null || member.dialing)
        .map(member -> Objects.toString(member.lastFailure, member.endpoint + ": no response"))
        .collect(Collectors.joining("; "));
  }

  /** Returns the error of the first member that has failed, or null if none has. */
  @Nullable Throwable firstCause() {
    for (Member member : members) {
      if (member.lastFailure != null) {
        return member.lastFailure.cause();
      }
    }
    return null;
  }

  void close() {
    closed = true;
    stopTimer();
  }

  private void stopTimer() {
    if (cancelTimer != null) {
      cancelTimer.run();
      cancelTimer = null;
    }
  }

  private boolean wantsConnection() {
    return !closed && (connection == null ? listener.isWaiting() : suspected);
  }

  private void dialNext() {
    stopTimer();
    if (!wantsConnection()) {
      return;
    }
    long nowNs = System.nanoTime();
    boolean inFailFastRound = settings.failFast && connection == null;
    // The endpoint in use may be a load balancer, where a new connection reaches another member.
    boolean mayRedialCurrent =
        !settings.failFast
            && members.stream().allMatch(it -> it == connectedMember || it.lastFailure != null);
    Member next =
        members.stream()
            .filter(member -> !member.dialing && (member != connectedMember || mayRedialCurrent))
            .filter(member -> !(inFailFastRound && member.triedInRound))
            .min(Comparator.comparingLong(member -> member.nextDialNs - nowNs))
            .orElse(null);
    if (next == null) {
      if (inFailFastRound && members.stream().noneMatch(member -> member.dialing)) {
        members.forEach(member -> member.triedInRound = false);
        listener.onUnreachable();
      }
    } else if (next.nextDialNs - nowNs > 0 && !inFailFastRound) {
      cancelTimer = loop.schedule(next.nextDialNs - nowNs, this::dialNext);
    } else {
      dialNextAfter(TICKS_TO_NEXT_DIAL);
      dial(next);
    }
  }

  /**
   * Counts the delay in ticks, so that a busy event loop stretches it. If a handshake is slow
   * because this JVM is busy, starting a second handshake would only make it slower.
   */
  private void dialNextAfter(int ticks) {
    if (ticks == 0) {
      dialNext();
    } else {
      long tickNs = settings.failoverTimeoutNs / 4 / TICKS_TO_NEXT_DIAL;
      cancelTimer = loop.schedule(tickNs, () -> dialNextAfter(ticks - 1));
    }
  }

  private void dial(Member member) {
    member.dialing = true;
    member.triedInRound = true;
    if (!failingOver) {
      failingOver = true;
      failoverStartNs = System.nanoTime();
    }
    long outageNs = System.nanoTime() - failoverStartNs;
    dialer
        .dial(member.endpoint, opened -> checkCluster(member, opened))
        .onComplete(done -> {
          member.dialing = false;
          member.givenUp =
              failingOver
                  && (outageNs / FAILOVER_TIMEOUTS_TO_GIVE_UP >= settings.failoverTimeoutNs
                      || (done.failed() && !member.configured));
          if (done.succeeded()) {
            switchTo(member, done.result());
          } else {
            onFailed(member, done.cause());
            if (wantsConnection()) {
              recordOutageFailure();
            }
            loop.execute(this::dialNext);
          }
        });
  }

  private void onFailed(Member member, Throwable cause) {
    boolean first = member.lastFailure == null;
    member.lastFailure = AttemptFailure.of(member.endpoint, cause, false);
    member.backOff();
    if (!closed) {
      // With failFast, the caller reports the cause itself.
      boolean logAtInfo = first && !settings.failFast;
      LOG.log(
          logAtInfo ? System.Logger.Level.INFO : System.Logger.Level.DEBUG,
          () -> "no connection to " + member.lastFailure);
    }
  }

  /**
   * Records a failure for the outage log, except with failFast, where the caller reports the cause
   * itself.
   */
  private void recordOutageFailure() {
    if (!settings.failFast) {
      outages.onFailure(System.nanoTime(), this::describeOutage);
    }
  }

  private String describeOutage() {
    return connectedMember == null
        ? describeConnectFailures()
        : connectedMember.endpoint
            + (connectedMember.learner ? " is a learner" : " is unresponsive or has no leader");
  }

  private void switchTo(Member member, Connection opened) {
    if (closed || (connection != null && !suspected)) {
      opened.retire(new IOException("connected to another member first"));
      return;
    }
    Connection previous = connection;
    connection = opened;
    connectedMember = member;
    member.used = true;
    suspected = false;
    stopTimer();
    members.forEach(each -> each.triedInRound = false);
    LOG.log(System.Logger.Level.DEBUG, () -> "connected to " + member.endpoint);
    adoptCluster(opened);
    opened
        .region()
        .onSuccess(region -> {
          if (member.configured && !region.isEmpty()) {
            listener.onRegion(member.endpoint, region);
          }
        });
    if (previous != null) {
      previous.retire(new IOException("the client switched to another member"));
    }
    opened.retired().onSuccess(cause -> onRetired(member, opened, cause));
    if (connection == opened) {
      listener.onConnected(opened);
    }
  }

  private void onRetired(Member member, Connection lost, Throwable cause) {
    if (lost == connection) {
      connection = null;
      connectedMember = null;
      onFailed(member, cause);
      if (closed || settings.failFast) {
        dialNext();
      } else {
        // Add jitter, because all clients of a member lose their connections at the same moment.
        stopTimer();
        long jitterNs = ThreadLocalRandom.current().nextLong(MAX_RECONNECT_JITTER_NS);
        cancelTimer = loop.schedule(jitterNs, this::dialNext);
      }
    }
  }

  /** Fails if a new connection has reached a cluster that the client must not use. */
  private Future<?> checkCluster(Member member, Connection opened) {
    if (!knowsCluster() && member.configured) {
      return Future.succeededFuture();
    }
    return dialer
        .withTimeout(opened.fetchClusterId(), "no response")
        .transform(identified -> {
          if (identified.failed()) {
            // A learner rejects all watches, but serves serializable reads.
            return member.configured && identified.cause() instanceof StatusException
                ? Future.succeededFuture()
                : Future.failedFuture(identified.cause());
          }
          if (!isDifferentCluster(opened)
              || (member.configured && PromotedIds.replaces(opened.clusterId(), cluster.id()))) {
            return Future.succeededFuture();
          }
          // Restart the backoff, so that a restored cluster is accepted quickly.
          member.failures = member.clusterIdMismatches++;
          if (member.clusterIdMismatches == 1) {
            member.lastFailure = null; // so that the new cause is logged
          }
          if (PromotedIds.replaces(cluster.id(), opened.clusterId())) {
            return rejectCluster(opened, ", which a promoted read replica has replaced");
          }
          if (!member.configured || !members.stream().allMatch(Member::isGone)) {
            return rejectCluster(opened, "");
          }
          return settings.followAnyCluster
              ? Future.succeededFuture()
              : checkReplacement(member, opened);
        });
  }

  /** Fails unless a different cluster has taken the place of the client's. */
  private Future<Void> checkReplacement(Member member, Connection opened) {
    return dialer
        .withTimeout(listMembers(opened), "no response")
        .transform(listed -> {
          if (listed.failed()) {
            return rejectCluster(
                opened,
                ", and listing its members to check for a restore failed: "
                    + listed.cause().getMessage());
          }
          return cluster.isReplacedBy(ClusterIdentity.of(listed.result()), member.used)
              ? Future.succeededFuture()
              : rejectCluster(
                  opened,
                  ", and its members have other addresses, so it is not a restore; correct the"
                      + " endpoints, or restart the application to use that cluster");
        });
  }

  /**
   * Lists the members, and logs in only if that is required. The client's token is not used,
   * because its own cluster might accept it from whoever receives it.
   */
  private Future<MemberListResponse> listMembers(Connection opened) {
    MemberListRequest list = MemberListRequest.getDefaultInstance();
    return opened
        .call(Rpc.SERIALIZABLE_MEMBER_LIST, list, "")
        .recover(denied -> {
          String user = settings.user;
          if (user == null || !StatusException.is(denied, EtcdError.USER_EMPTY)) {
            return Future.failedFuture(denied);
          }
          AuthenticateRequest login =
              AuthenticateRequest.newBuilder().setName(user).setPassword(settings.password).build();
          return opened
              .call(Rpc.AUTHENTICATE, login, "")
              .map(AuthenticateResponse::getToken)
              .compose(token -> opened.call(Rpc.SERIALIZABLE_MEMBER_LIST, list, token));
        });
  }

  private Future<Void> rejectCluster(Connection opened, String detail) {
    return Future.failedFuture(
        new IOException(
            "the member belongs to a different cluster (%s instead of %s)%s"
                .formatted(
                    Long.toHexString(opened.clusterId()), Long.toHexString(cluster.id()), detail)));
  }

  /** Returns whether a member list has revealed the ID of the client's cluster. */
  boolean knowsCluster() {
    return cluster.id() != 0;
  }

  private boolean isDifferentCluster(Connection opened) {
    return knowsCluster() && opened.clusterId() != 0 && opened.clusterId() != cluster.id();
  }

  private void adoptCluster(Connection opened) {
    if (isDifferentCluster(opened)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cluster %s is unavailable; switching to cluster %s at %s, which has replaced it"
              .formatted(
                  Long.toHexString(cluster.id()),
                  Long.toHexString(opened.clusterId()),
                  opened.endpoint));
      // The next member list updates the URLs.
      cluster =
          new ClusterIdentity(opened.clusterId(), cluster.routableUrls(), cluster.localUrls());
      endFailover(System.nanoTime());
    }
  }

  /** Records the cluster's identity and, with discovery, replaces the discovered members. */
  void update(MemberListResponse list, Endpoint source) {
    cluster = ClusterIdentity.of(list);
    if (!settings.discoverMembers) {
      return;
    }
    List<Endpoint> advertised = advertisedEndpoints(list, source);
    members.removeIf(member -> !member.configured && !advertised.contains(member.endpoint));
    add(advertised, false);
    if (connection != null && !members.contains(connectedMember)) {
      suspect(connection);
    }
    if (suspected) {
      connect();
    }
  }

  /**
   * Returns the voting members' URLs that are usable by a client connected through {@code source}.
   * There are none if that is a read replica, which exists to keep its clients off the members.
   */
  static List<Endpoint> advertisedEndpoints(MemberListResponse list, Endpoint source) {
    if (ReplicaIds.isReplica(list.getHeader().getMemberId())) {
      return List.of();
    }
    List<Endpoint> usable = new ArrayList<>();
    boolean sameMachine = false;
    for (io.mooring.api.etcdserverpb.Member member : list.getMembersList()) {
      for (String url : member.getClientURLsList()) {
        Endpoint endpoint;
        try {
          endpoint = Endpoint.parse(url, false);
        } catch (IllegalArgumentException unusable) {
          continue;
        }
        // Behind a tunnel or a mapped port, the members' localhost is not this machine.
        sameMachine |=
            member.getID() == list.getHeader().getMemberId()
                && source.isLocal()
                && endpoint.isLocal()
                && endpoint.port() == source.port()
                && Objects.equals(endpoint.socketPath(), source.socketPath());
        InetAddress literal = endpoint.ipLiteral();
        if (!member.getIsLearner()
            && endpoint.secure() == source.secure()
            && (literal == null || !literal.isAnyLocalAddress())) {
          usable.add(endpoint);
        }
      }
    }
    if (!sameMachine) {
      usable.removeIf(Endpoint::isLocal);
    }
    return List.copyOf(usable);
  }
}

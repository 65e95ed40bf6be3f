package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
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
 * The known members, and the one connection that all calls use. On the event loop.
 *
 * <p>A member that fails waits for its backoff while the others are tried. One that is slow to
 * connect does not hold up the next. A connection that only seems bad serves until another is open.
 *
 * <p>The first endpoint in the shuffled order is this client's <i>preferred</i> member. Returning
 * to it after a failover spreads clients evenly again, and causes no reconnects otherwise.
 */
final class Members {

  private static final System.Logger LOG = System.getLogger(Members.class.getName());
  private static final int MAX_MEMBERS = 64;
  private static final int TICKS_TO_NEXT_DIAL = 10;
  private static final long MAX_RECONNECT_JITTER_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A watch that no member accepts, for the sake of the header of its refusal. */
  private static final WatchRequest EMPTY_WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(
              WatchCreateRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("b"))
                  .setRangeEnd(ByteString.copyFromUtf8("a")))
          .build();

  interface Listener {
    /** Whether anything waits for a connection. */
    boolean isWaiting();

    void onConnected(Connection connection);

    /** Every member has failed to connect; only with {@link Settings#failFast}. */
    void onUnreachable();
  }

  private static final class Member {
    final Endpoint endpoint;
    final boolean given;
    int failures;
    long dueNs = System.nanoTime();
    boolean dialing;
    boolean triedInRound;
    @Nullable Failure lastFailure;

    Member(Endpoint endpoint, boolean given) {
      this.endpoint = endpoint;
      this.given = given;
    }

    void backOff() {
      dueNs = System.nanoTime() + Backoff.delayNs(++failures);
    }
  }

  private final Loop loop;
  private final Settings settings;
  private final Dialer dialer;
  private final Listener listener;
  private final OutageLog outages;
  private final List<Member> members = new ArrayList<>();
  private @Nullable Connection connection;
  private @Nullable Member connected;
  private boolean suspected;
  private @Nullable Runnable cancelTimer;

  /** 0 until a member list has been read. */
  private long clusterId;

  private boolean closed;

  Members(Loop loop, Settings settings, List<Endpoint> given, Dialer dialer, Listener listener) {
    this.loop = loop;
    this.settings = settings;
    this.dialer = dialer;
    this.listener = listener;
    this.outages = new OutageLog(2 * settings.failoverNs);
    add(given, true);
  }

  private void add(List<Endpoint> endpoints, boolean given) {
    List<Endpoint> order = new ArrayList<>(endpoints);
    if (settings.shuffleEndpoints) {
      Collections.shuffle(order);
    }
    for (Endpoint endpoint : order) {
      if ((given || members.size() < MAX_MEMBERS)
          && members.stream().noneMatch(member -> member.endpoint.equals(endpoint))) {
        members.add(new Member(endpoint, given));
      }
    }
  }

  @Nullable Connection connection() {
    return connection;
  }

  /** Begins to connect, unless that is under way. */
  void connect() {
    if (cancelTimer == null) {
      dialNext();
    }
  }

  /** Looks for another member, because this one does not serve. */
  void suspect(Connection doubtful) {
    if (doubtful == connection && connected != null && !suspected) {
      suspected = true;
      connected.backOff();
      noteFailure();
      connect();
    }
  }

  /** Switches back to the preferred member, if that has a leader and does not lag. */
  void rebalance() {
    Member preferred = members.get(0);
    Connection current = connection;
    if (!settings.shuffleEndpoints
        || current == null
        || connected == preferred
        || preferred.dialing) {
      return;
    }
    preferred.dialing = true;
    dialer
        .dial(preferred.endpoint)
        .compose(opened -> checkCluster(opened, Rpc.WATCH))
        .onComplete(
            done -> {
              preferred.dialing = false;
              if (done.succeeded()) {
                use(preferred, done.result(), /* replaceHealthy= */ connection == current);
              } else if (cancelTimer == null) {
                dialNext(); // a failover may have skipped this member in the meantime
              }
            });
  }

  /** Notes that a member has served a call that needs a leader. */
  void onServed(Connection serving, long nowNs) {
    serving.servedNs = nowNs;
    outages.onServed(nowNs, serving.endpoint);
    if (serving == connection && connected != null) {
      suspected = false;
      connected.failures = 0;
      connected.lastFailure = null;
    }
  }

  /** Whether the log says that the cluster is unavailable. */
  boolean isOutageReported() {
    return outages.isReported();
  }

  /** Says for each member why it is not connected. */
  String whyUnreachable() {
    return members.stream()
        .filter(member -> member.lastFailure != null || member.dialing)
        .map(member -> Objects.toString(member.lastFailure, member.endpoint + ": no response"))
        .collect(Collectors.joining("; "));
  }

  /** Returns the cause at the first member that has failed. */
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
    boolean inRound = settings.failFast && connection == null;
    // The endpoint in use may be a load balancer, where a new connection reaches another member.
    boolean lastResort =
        !settings.failFast
            && members.stream().allMatch(it -> it == connected || it.lastFailure != null);
    Member next =
        members.stream()
            .filter(member -> !member.dialing && (member != connected || lastResort))
            .filter(member -> !(inRound && member.triedInRound))
            .min(Comparator.comparingLong(member -> member.dueNs - nowNs))
            .orElse(null);
    if (next == null) {
      if (inRound && members.stream().noneMatch(member -> member.dialing)) {
        members.forEach(member -> member.triedInRound = false);
        listener.onUnreachable();
      }
    } else if (next.dueNs - nowNs > 0 && !inRound) {
      cancelTimer = loop.schedule(next.dueNs - nowNs, this::dialNext);
    } else {
      dialNextAfter(TICKS_TO_NEXT_DIAL);
      dial(next);
    }
  }

  /**
   * The wait is counted in ticks, which a busy event loop stretches. If this JVM is why a handshake
   * is slow, a second one would only delay it.
   */
  private void dialNextAfter(int ticks) {
    if (ticks == 0) {
      dialNext();
    } else {
      long tickNs = settings.failoverNs / 4 / TICKS_TO_NEXT_DIAL;
      cancelTimer = loop.schedule(tickNs, () -> dialNextAfter(ticks - 1));
    }
  }

  private void dial(Member member) {
    member.dialing = true;
    member.triedInRound = true;
    dialer
        .dial(member.endpoint)
        .compose(
            opened ->
                member.given
                    ? Future.succeededFuture(opened)
                    : checkCluster(opened, Rpc.WATCH.as(Rpc.Kind.LOCAL)))
        .onComplete(
            done -> {
              member.dialing = false;
              if (done.succeeded()) {
                use(member, done.result(), /* replaceHealthy= */ false);
              } else {
                onFailed(member, done.cause());
                if (wantsConnection()) {
                  noteFailure();
                }
                loop.execute(this::dialNext);
              }
            });
  }

  private void onFailed(Member member, Throwable cause) {
    boolean first = member.lastFailure == null;
    member.lastFailure = Failure.of(member.endpoint, cause, false);
    member.backOff();
    if (!closed) {
      // A command reports the cause itself.
      boolean news = first && !settings.failFast;
      LOG.log(
          news ? System.Logger.Level.INFO : System.Logger.Level.DEBUG,
          () -> "no connection to " + member.lastFailure);
    }
  }

  /** A command reports the cause itself. */
  private void noteFailure() {
    if (!settings.failFast) {
      outages.onFailure(System.nanoTime(), this::whyNotServed);
    }
  }

  private String whyNotServed() {
    return connected == null
        ? whyUnreachable()
        : connected.endpoint + " is unresponsive or has no leader";
  }

  private void use(Member member, Connection opened, boolean replaceHealthy) {
    if (closed || (connection != null && !suspected && !replaceHealthy)) {
      opened.retire(new IOException("connected to another member first"));
      return;
    }
    Connection previous = connection;
    connection = opened;
    connected = member;
    suspected = false;
    stopTimer();
    members.forEach(each -> each.triedInRound = false);
    LOG.log(System.Logger.Level.DEBUG, () -> "connected to " + member.endpoint);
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
      connected = null;
      onFailed(member, cause);
      if (closed || settings.failFast) {
        dialNext();
      } else {
        // All clients of a member lose their connections at the same moment.
        stopTimer();
        long jitterNs = ThreadLocalRandom.current().nextLong(MAX_RECONNECT_JITTER_NS);
        cancelTimer = loop.schedule(jitterNs, this::dialNext);
      }
    }
  }

  /**
   * A URL may lead to another cluster from here. A rejected watch reveals the cluster id without
   * credentials, so the other cluster gets neither a write nor the password.
   *
   * @param watch decides whether the member must also have a leader
   */
  private Future<Connection> checkCluster(
      Connection opened, Rpc<WatchRequest, WatchResponse> watch) {
    Promise<Connection> checked = Promise.promise();
    Exchange<WatchRequest, WatchResponse> exchange =
        opened.start(
            watch,
            null,
            "",
            new Exchange.Observer<>() {
              @Override
              public void onMessage(WatchResponse refusal) {
                if (clusterId == 0 || refusal.getHeader().getClusterId() == clusterId) {
                  checked.tryComplete(opened);
                } else {
                  checked.tryFail(new IOException("the member belongs to a different cluster"));
                }
              }

              @Override
              public void onEnd(@Nullable Throwable failure, boolean sent) {
                checked.tryFail(failure == null ? opened.closeCause() : failure);
              }
            });
    exchange.send(EMPTY_WATCH);
    return dialer
        .within(checked.future(), "no response")
        .onComplete(done -> exchange.cancel())
        .onFailure(opened::abort);
  }

  /** Replaces the members that were discovered with those of a list. */
  void update(MemberListResponse list, Endpoint source) {
    clusterId = list.getHeader().getClusterId();
    List<Endpoint> advertised = advertised(list, source);
    members.removeIf(member -> !member.given && !advertised.contains(member.endpoint));
    add(advertised, false);
    if (connection != null && !members.contains(connected)) {
      suspect(connection);
    }
    if (suspected) {
      connect();
    }
  }

  /** Returns the URLs of the voting members that mean something to a client of {@code source}. */
  static List<Endpoint> advertised(MemberListResponse list, Endpoint source) {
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
        // Behind a tunnel or a mapped port, the members' localhost is not ours.
        sameMachine |=
            member.getID() == list.getHeader().getMemberId()
                && source.isLocal()
                && endpoint.isLocal()
                && endpoint.port() == source.port()
                && Objects.equals(endpoint.socketPath(), source.socketPath());
        InetAddress literal = endpoint.literal();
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
    return usable;
  }
}

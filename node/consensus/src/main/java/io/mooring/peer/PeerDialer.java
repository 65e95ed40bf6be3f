package io.mooring.peer;

import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.base.MemberUrl;
import io.mooring.eventloop.Loop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps dialing one member until it accepts a stream, and logs why attempts fail. Each attempt
 * takes the next URL, resolves its host name and tries every address. URLs from the member table
 * come first, followed by any that the member announced in its greeting after moving.
 *
 * <p>Attempts are numbered, so that callbacks from earlier ones can be ignored. Confined to the
 * Raft event loop.
 */
final class PeerDialer {

  private static final Logger LOG = LoggerFactory.getLogger(PeerDialer.class);

  /** The URL and resolved address at which a member accepted a connection. */
  record Target(URI url, SocketAddress address) {}

  /** Receives the outcome of each attempt. */
  interface Listener {

    /** Hands over a connected stream. The dialer is then idle until {@link #restart}. */
    void onConnected(OutgoingStream stream, Target target);

    /** Called when an attempt fails or is overdue. The dialer keeps trying. */
    void onConnectFailed();
  }

  private enum State {
    IDLE,
    BACKING_OFF,
    CONNECTING,
    /**
     * The DNS lookup has exceeded the connect timeout. The lookup is not canceled, because a name
     * that is slow to resolve would otherwise never resolve.
     */
    SLOW_LOOKUP
  }

  private final PeerNetwork network;
  private final Loop loop;
  private final PeerConfig config;
  private final long memberId;
  private final PeerClient client;
  private final Listener listener;
  private final Backoff backoff;
  private final PeerWarnings warnings;

  private List<URI> urls;
  private State state = State.IDLE;
  private int attempt;
  private int nextUrlIndex;
  private long startedNs;
  private @Nullable SocketAddress lastAddress;

  /** Consecutive "connection refused" failures at the URLs from the member table. */
  private int connectionRefusedCount;

  /** How long the peer has been rejecting this process as a duplicate; -1 if it hasn't. */
  private long duplicateForNs = -1;

  private long lastDuplicateNs;

  PeerDialer(
      PeerNetwork network, long memberId, List<URI> urls, PeerClient client, Listener listener) {
    this.network = network;
    this.loop = network.raftLoop();
    this.config = network.config();
    this.memberId = memberId;
    this.urls = urls;
    this.client = client;
    this.listener = listener;
    this.backoff = new Backoff(config.minBackoffNs(), config.maxBackoffNs(), network.random());
    this.warnings = new PeerWarnings(loop);
  }

  /** Makes the first attempt immediately. */
  void start() {
    startedNs = loop.nowNs();
    if (!urls.isEmpty()) {
      dial();
    }
  }

  /** Resumes dialing after the minimum delay. Called when a stream has broken. */
  void restart() {
    startedNs = loop.nowNs();
    nextUrlIndex = 0;
    connectionRefusedCount = 0;
    backoff.reset();
    if (!urls.isEmpty()) {
      dialLater();
    }
  }

  /** Skips the delay before the next attempt, because the member is known to be running. */
  void skipBackoff() {
    if (state == State.BACKING_OFF) {
      dial();
    }
  }

  void stop() {
    attempt++;
    state = State.IDLE;
  }

  /** Returns the member's URLs from the member table. */
  List<URI> urls() {
    return urls;
  }

  void setUrls(List<URI> newUrls) {
    boolean changed = !newUrls.equals(urls);
    urls = newUrls;
    if (changed && state != State.IDLE) {
      restart();
    }
  }

  /** Whether a connection attempt is in progress, in which case messages should wait for it. */
  boolean isConnecting() {
    return state == State.CONNECTING;
  }

  private List<URI> candidates() {
    List<URI> all = new ArrayList<>(urls);
    network.sessions().announcedUrls(memberId, urls).stream()
        .filter(url -> !urls.contains(url) && !network.self().peerUrls().contains(url))
        .forEach(all::add);
    return all;
  }

  private void dialLater() {
    int attemptId = ++attempt;
    state = State.BACKING_OFF;
    loop.timer(
        backoff.nextDelayNs(),
        () -> {
          if (attemptId == attempt) {
            dial();
          }
        });
  }

  private void dial() {
    int attemptId = ++attempt;
    state = State.CONNECTING;
    List<URI> candidates = candidates();
    int index = nextUrlIndex < candidates.size() ? nextUrlIndex : 0;
    nextUrlIndex = index + 1;
    URI url = candidates.get(index);
    Loop.Timer overdue =
        loop.timer(config.connectTimeoutNs(), () -> onLookupOverdue(attemptId, url));
    client
        .resolve(url)
        .onComplete(resolved -> {
          overdue.cancel();
          if (attemptId != attempt) {
            return;
          }
          if (resolved.succeeded()) {
            connect(attemptId, url, lastAddressFirst(resolved.result()), 0);
          } else {
            handleFailure(url, resolved.cause());
            dialLater();
          }
        });
  }

  private void onLookupOverdue(int attemptId, URI url) {
    if (attemptId == attempt) {
      state = State.SLOW_LOOKUP;
      warn(url, "the DNS lookup of " + MemberUrl.host(url) + " is still pending");
      listener.onConnectFailed();
    }
  }

  /**
   * Puts the last working address first, because only a refused connection at that address shows
   * that the member's process has exited.
   */
  private List<SocketAddress> lastAddressFirst(List<SocketAddress> addresses) {
    List<SocketAddress> ordered = new ArrayList<>(addresses);
    SocketAddress last = lastAddress;
    if (last != null && ordered.remove(last)) {
      ordered.add(0, last);
    }
    return ordered;
  }

  private void connect(int attemptId, URI url, List<SocketAddress> addresses, int index) {
    state = State.CONNECTING;
    Target target = new Target(url, addresses.get(index));
    client
        .upgrade(url, target.address, FrameChannel.PATH)
        .compose(network::takeOver)
        .compose(channel -> greet(attemptId, url, channel))
        .onSuccess(stream -> onWelcome(attemptId, stream, target))
        .onFailure(cause -> {
          if (attemptId != attempt) {
            return;
          }
          if (index == 0) {
            handleFailure(url, cause);
          } else {
            listener.onConnectFailed();
          }
          if (index + 1 < addresses.size()) {
            connect(attemptId, url, addresses, index + 1);
          } else {
            dialLater();
          }
        });
  }

  private Future<OutgoingStream> greet(int attemptId, URI url, FrameChannel channel) {
    if (attemptId != attempt) {
      channel.close();
      return Future.failedFuture(new PeerUnavailableException("no longer needed"));
    }
    return OutgoingStream.greet(network, memberId, "at " + url, channel);
  }

  private void onWelcome(int attemptId, OutgoingStream stream, Target target) {
    if (attemptId != attempt) {
      stream.close();
      return;
    }
    state = State.IDLE;
    lastAddress = target.address;
    duplicateForNs = -1;
    warnings.reset();
    listener.onConnected(stream, target);
  }

  private void handleFailure(URI url, Throwable cause) {
    listener.onConnectFailed();
    String reason = ConnectFailure.reason(cause);
    LOG.debug("cannot connect to member {} at {}: {}", network.name(memberId), url, reason);
    if (cause instanceof OutgoingStream.RejectedException rejected
        && rejected.rejection() == Rejection.TWICE) {
      onRejectedAsDuplicate();
    }
    if (!urls.contains(url)) {
      // An announced URL is often stale, because its setting matters only on first startup.
      return;
    }
    connectionRefusedCount =
        ConnectFailure.isConnectionRefused(cause) ? connectionRefusedCount + 1 : 0;
    if (connectionRefusedCount >= urls.size() && !network.sessions().isReceivingFrom(memberId)) {
      network.events().onSeemsDown(memberId);
    }
    // Members start at different times, so a brief failure isn't worth a warning.
    boolean persistent = loop.nowNs() - startedNs >= config.linkTimeoutNs();
    if (persistent && !(cause instanceof OutgoingStream.RejectedException)) {
      warn(url, reason);
    }
  }

  /**
   * Tracks how long this process has been rejected as a duplicate. A restarted member is rejected
   * too, until its previous process's stream has been inactive for a link timeout, so only a much
   * longer run of rejections shows that two processes are running. A gap between rejections counts
   * for at most one link timeout, because either end may have been paused.
   */
  private void onRejectedAsDuplicate() {
    long nowNs = loop.nowNs();
    long gapNs = Math.min(nowNs - lastDuplicateNs, config.linkTimeoutNs());
    duplicateForNs = duplicateForNs < 0 ? 0 : duplicateForNs + gapNs;
    lastDuplicateNs = nowNs;
    if (duplicateForNs >= config.streamTimeoutNs()) {
      network.events().onRejectedAsDuplicate(memberId);
    }
  }

  private void warn(URI url, String reason) {
    warnings.warn("cannot reach member " + network.name(memberId) + " at " + url + ": " + reason);
  }
}

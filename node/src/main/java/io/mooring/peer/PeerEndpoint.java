package io.mooring.peer;

import static java.lang.Long.toHexString;

import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
import io.mooring.eventloop.Loop;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.grpc.common.GrpcHeaderNames;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerRequest;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The server side of the peer network: handles the gRPC calls of other members and decides whether
 * to accept their greetings. Listeners run it on the peer loop.
 *
 * <p>Only one process at a time may send Raft messages as a given member. A second process with the
 * same id runs on a copied data directory; it does not know the votes and entries that the first
 * one has promised to keep. A greeting from another process than the current one is therefore
 * decided like this:
 *
 * <pre>
 *   current process greeted with       the new process
 *   the member's own peer URLs         is refused
 *   other URLs                         replaces it if it has the member's own peer URLs,
 *                                      otherwise is refused
 * </pre>
 *
 * <p>When the stream of the current process has ended or is silent, the new one is accepted at
 * once: after a power cut, a restarted member does not wait until its old stream times out.
 */
public final class PeerEndpoint implements Handler<HttpServerRequest> {

  /** Deadline of a request that has none of its own; the same as for requests of clients. */
  private static final long DEFAULT_REQUEST_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(7);

  private final PeerNetwork network;
  private final Loop loop;
  private final PeerIdentity self;
  private final PeerRequestHandler requests;
  private final GrpcServer server;

  /** The process that sends as each member. */
  private final Map<Long, Session> sessions = new HashMap<>();

  /**
   * A process that sends as a member.
   *
   * @param process see {@link PeerIdentity#process}
   * @param ownUrls whether it greeted with the peer URLs that the member table has
   * @param stream its newest stream
   */
  private record Session(long process, boolean ownUrls, PeerReceiver stream) {}

  PeerEndpoint(PeerNetwork network, PeerRequestHandler requests) {
    this.network = network;
    this.loop = network.loop();
    this.self = network.self();
    this.requests = requests;
    this.server = network.newServer();
    server.callHandler(
        PeerGrpc.deliverServer(), request -> new PeerReceiver(network, this, request).start());
    server.callHandler(
        PeerGrpc.describeServer(),
        request ->
            request
                .last()
                .onSuccess(
                    asked -> PeerGrpc.respond(() -> request.response().end(requests.describe()))));
    server.callHandler(PeerGrpc.askServer(), this::ask);
  }

  /** See {@link PeerNetwork#receiveSnapshots}. */
  void receiveSnapshots(SnapshotSink sink) {
    server.callHandler(
        PeerGrpc.transferServer(),
        request -> new SnapshotReceiver(network, this, request, sink).start());
  }

  /** Handles a request of the peer listener whose content type is gRPC's. */
  @Override
  public void handle(HttpServerRequest request) {
    if (!request.headers().contains(GrpcHeaderNames.GRPC_ENCODING)) {
      // vertx-grpc throws if a message has the compressed flag and the call names no encoding.
      request.headers().set(GrpcHeaderNames.GRPC_ENCODING, "identity");
    }
    server.handle(request);
  }

  private void ask(GrpcServerRequest<LeaderAsk, LeaderAnswer> request) {
    long timeoutNs = TimeUnit.MILLISECONDS.toNanos(request.timeout());
    long deadlineNs = loop.nowNs() + (timeoutNs == 0 ? DEFAULT_REQUEST_TIMEOUT_NS : timeoutNs);
    request
        .last()
        .compose(
            ask -> {
              PeerWelcome welcome = check(ask.getGreeting());
              return welcome.getRefusal() == Refusal.NONE
                  ? requests.answer(ask, deadlineNs)
                  : Future.failedFuture(new PeerUnavailableException(welcome.getText()));
            })
        .onComplete(answer -> respond(request, answer));
  }

  private static void respond(
      GrpcServerRequest<LeaderAsk, LeaderAnswer> request, AsyncResult<LeaderAnswer> answer) {
    PeerGrpc.respond(
        () ->
            answer.succeeded()
                ? request.response().end(answer.result())
                : request.response().status(GrpcStatus.UNAVAILABLE).end());
  }

  /**
   * Decides about the greeting of a snapshot's sender.
   *
   * @return the response; with any refusal but {@link Refusal#NONE} the stream must end
   */
  PeerWelcome acceptSnapshot(PeerGreeting greeting) {
    PeerWelcome welcome = check(greeting);
    if (welcome.getRefusal() == Refusal.NONE) {
      network.greeted(greeting.getFrom(), greeting.getPeerUrlsList());
    }
    return welcome;
  }

  /**
   * Decides about the greeting of a stream of Raft messages, which only one process may send as
   * each member.
   *
   * @return the response; with any refusal but {@link Refusal#NONE} the stream must end
   */
  PeerWelcome acceptMessages(PeerGreeting greeting, PeerReceiver stream) {
    PeerWelcome welcome = check(greeting);
    if (welcome.getRefusal() == Refusal.NONE) {
      String duplicate = openSession(greeting, stream);
      if (duplicate != null) {
        return refusal(Refusal.TWICE, duplicate);
      }
      network.greeted(greeting.getFrom(), greeting.getPeerUrlsList());
    }
    return welcome;
  }

  /**
   * Makes a process the one that sends as its member, if the rules of this class allow it.
   *
   * @return null, or why the process is refused
   */
  private @Nullable String openSession(PeerGreeting greeting, PeerReceiver stream) {
    long memberId = greeting.getFrom();
    List<URI> memberUrls = network.addresses().urls().get(memberId);
    boolean ownUrls = PeerAddresses.reachable(greeting.getPeerUrlsList()).equals(memberUrls);
    Session current = sessions.get(memberId);
    long process = greeting.getProcess();
    if (current != null && current.process != process && process != 0) {
      String duplicate =
          "member "
              + toHexString(memberId)
              + " is here already, from another process;"
              + " does one of them run on a copy of its data?";
      if (!current.stream.seemsDead() && (current.ownUrls || !ownUrls)) {
        return duplicate;
      }
      current.stream.replaced(duplicate);
    }
    sessions.put(memberId, new Session(process, ownUrls, stream));
    return null;
  }

  /** Ends the session of a stream that has ended, unless a newer stream has taken it over. */
  void streamEnded(long memberId, PeerReceiver stream) {
    Session session = sessions.get(memberId);
    if (session != null && session.stream == stream) {
      sessions.remove(memberId);
    }
  }

  /** Returns whether a stream of Raft messages from a member is open and not silent. */
  boolean receivesFrom(long memberId) {
    Session session = sessions.get(memberId);
    return session != null && !session.stream.seemsDead();
  }

  /** Returns whether a member was removed; open streams check it with every frame. */
  boolean wasRemoved(long memberId) {
    return network.addresses().removed().contains(memberId);
  }

  private PeerWelcome check(PeerGreeting greeting) {
    if (greeting.getClusterId() != self.clusterId()) {
      return refusal(
          Refusal.WRONG_CLUSTER,
          "cluster ID mismatch: this is "
              + toHexString(self.clusterId())
              + ", not "
              + toHexString(greeting.getClusterId()));
    }
    if (greeting.getTo() != self.memberId() || greeting.getFrom() == self.memberId()) {
      return refusal(
          Refusal.WRONG_RECIPIENT,
          "this is member "
              + toHexString(self.memberId())
              + ", not "
              + toHexString(greeting.getTo()));
    }
    if (wasRemoved(greeting.getFrom())) {
      return refusal(
          Refusal.REMOVED,
          "member " + toHexString(greeting.getFrom()) + " was removed from the cluster");
    }
    int protocol = Math.min(greeting.getNewestProtocol(), PeerIdentity.NEWEST_PROTOCOL);
    if (protocol < Math.max(greeting.getOldestProtocol(), PeerIdentity.OLDEST_PROTOCOL)) {
      return refusal(
          Refusal.NO_COMMON_PROTOCOL,
          "member "
              + toHexString(greeting.getFrom())
              + " ("
              + greeting.getVersion()
              + ") supports versions "
              + greeting.getOldestProtocol()
              + " to "
              + greeting.getNewestProtocol()
              + " of the peer protocol, this one ("
              + self.version()
              + ") "
              + PeerIdentity.OLDEST_PROTOCOL
              + " to "
              + PeerIdentity.NEWEST_PROTOCOL);
    }
    return PeerWelcome.newBuilder().setProtocol(protocol).setVersion(self.version()).build();
  }

  static PeerWelcome refusal(Refusal refusal, String text) {
    return PeerWelcome.newBuilder().setRefusal(refusal).setText(text).build();
  }
}

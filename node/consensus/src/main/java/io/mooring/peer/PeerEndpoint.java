package io.mooring.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.JoinAnswer;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerWelcome;
import io.mooring.api.internalpb.PeerWelcome.Refusal;
import io.mooring.api.internalpb.RepairAnswer;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.base.Check;
import io.mooring.base.MemberUrl;
import io.mooring.base.TimeoutPolicy;
import io.mooring.eventloop.Loop;
import io.mooring.net.dial.Connector;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.net.vertx.VertxAdapters;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.netty.channel.Channel;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcHeaderNames;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerRequest;
import java.net.URI;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The server side of the peer network. It serves the gRPC calls of other members on the peer loop,
 * where its listeners run, and passes the connections for Raft messages on to the raft loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class PeerEndpoint implements Handler<HttpServerRequest> {

  private static final String GRPC = "application/grpc";

  private final PeerNetwork network;
  private final Loop loop;
  private final PeerRequestHandler requests;
  private final GrpcServer server;

  PeerEndpoint(PeerNetwork network, PeerRequestHandler requests) {
    this.network = network;
    this.loop = network.peerLoop();
    this.requests = requests;
    this.server = network.newServer();
    server.callHandler(
        PeerGrpc.describeServer(),
        request ->
            request
                .last()
                .onSuccess(
                    asked -> PeerGrpc.respond(() -> request.response().end(requests.describe()))));
    server.callHandler(PeerGrpc.joinServer(), this::join);
    server.callHandler(PeerGrpc.askServer(), this::ask);
    server.callHandler(PeerGrpc.inquireServer(), this::inquire);
    server.callHandler(PeerGrpc.compareServer(), this::compare);
    server.callHandler(PeerGrpc.repairServer(), this::repair);
    server.callHandler(PeerGrpc.passwordsServer(), this::passwords);
  }

  /** See {@link PeerNetwork#receiveSnapshots}. */
  void receiveSnapshots(SnapshotSink sink) {
    server.callHandler(
        PeerGrpc.transferServer(), request -> new SnapshotReceiver(network, request, sink).start());
  }

  /** Returns whether a request to a peer URL is for this endpoint. */
  public static boolean serves(HttpServerRequest request) {
    String type = request.getHeader(HttpHeaders.CONTENT_TYPE);
    return isUpgrade(request) || (type != null && type.startsWith(GRPC));
  }

  static boolean isUpgrade(HttpServerRequest request) {
    return request.version() == HttpVersion.HTTP_1_1
        && request.method().equals(HttpMethod.GET)
        && (FrameChannel.PATH.equals(request.uri()) || isReverse(request))
        && request.headers().contains(HttpHeaders.UPGRADE, FrameChannel.PROTOCOL, true)
        && request.headers().contains(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE, true);
  }

  private static boolean isReverse(HttpServerRequest request) {
    return FrameChannel.REVERSE_PATH.equals(request.uri());
  }

  /** Handles a request that this endpoint {@link #serves}. */
  @Override
  public void handle(HttpServerRequest request) {
    if (network.isRepairing() && !PeerGrpc.TRANSFER_PATH.equals(request.path())) {
      request.connection().close(); // to all but a snapshot, this member is down
    } else if (isUpgrade(request)) {
      upgrade(request);
    } else {
      call(server, request);
    }
  }

  /** Passes a call of gRPC to its server. */
  static void call(GrpcServer server, HttpServerRequest request) {
    if (!request.headers().contains(GrpcHeaderNames.GRPC_ENCODING)) {
      // vertx-grpc throws if a message has the compressed flag and the call names no encoding.
      request.headers().set(GrpcHeaderNames.GRPC_ENCODING, "identity");
    }
    server.handle(VertxAdapters.pausableAfterEnd(request));
  }

  private void upgrade(HttpServerRequest request) {
    boolean reverse = isReverse(request);
    takeOver(request, network::takeOver)
        .onSuccess(frames -> network.raftLoop().execute(() -> network.accepted(frames, reverse)));
  }

  /** Accepts the request for an upgrade, and makes a channel of its connection. */
  static Future<FrameChannel> takeOver(
      HttpServerRequest request, Function<Channel, Future<FrameChannel>> toFrames) {
    Channel channel = Check.present(NettyChannel.of(request.connection()), "no channel");
    request
        .response()
        .putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE)
        .putHeader(HttpHeaders.UPGRADE, FrameChannel.PROTOCOL);
    return request
        .toNetSocket()
        .compose(socket -> toFrames.apply(channel))
        .onFailure(cause -> channel.close());
  }

  private void join(GrpcServerRequest<JoinRequest, JoinAnswer> request) {
    long deadlineNs = deadlineNs(request);
    SSLSession session = request.connection().sslSession();
    request
        .last()
        .compose(join -> join(join, session, deadlineNs))
        .onComplete(answer -> respond(request, answer));
  }

  private Future<JoinAnswer> join(JoinRequest join, @Nullable SSLSession session, long deadlineNs) {
    List<URI> urls = PeerAddresses.reachable(join.getMember().getPeerURLsList());
    if (urls.isEmpty() || urls.size() < join.getMember().getPeerURLsCount()) {
      return Future.succeededFuture(
          JoinAnswer.newBuilder().setObstacle("no member can connect to these peer URLs").build());
    }
    boolean certified =
        session != null
            && urls.stream()
                .allMatch(url -> MemberUrl.isSecure(url) && Connector.isCertifiedFor(session, url));
    return requests.join(join, certified, deadlineNs);
  }

  private void ask(GrpcServerRequest<LeaderAsk, LeaderAnswer> request) {
    long deadlineNs = deadlineNs(request);
    request
        .last()
        .compose(ask -> admit(ask.getGreeting(), () -> requests.answer(ask, deadlineNs)))
        .onComplete(answer -> respond(request, answer));
  }

  private void inquire(GrpcServerRequest<StringValue, StringValue> request) {
    long deadlineNs = deadlineNs(request);
    PeerGreeting greeting = greetingIn(request.headers().get(PeerGrpc.GREETING));
    request
        .last()
        .compose(
            question -> admit(greeting, () -> requests.inquire(question.getValue(), deadlineNs)))
        .map(StringValue::of)
        .onComplete(answer -> respond(request, answer));
  }

  private void compare(GrpcServerRequest<CompareRequest, CompareAnswer> request) {
    request
        .last()
        .compose(asked -> admit(asked.getGreeting(), () -> requests.compare(asked)))
        .onComplete(answer -> respond(request, answer));
  }

  private void repair(GrpcServerRequest<RepairRequest, RepairAnswer> request) {
    long deadlineNs = deadlineNs(request);
    request
        .last()
        .compose(asked -> repair(asked, deadlineNs))
        .onComplete(answer -> respond(request, answer));
  }

  /** A damaged member has no link on which it could learn why it is refused. */
  private Future<RepairAnswer> repair(RepairRequest asked, long deadlineNs) {
    PeerWelcome welcome = network.check(asked.getGreeting());
    if (welcome.getRefusal() == Refusal.NONE) {
      return requests.repair(asked, deadlineNs);
    }
    return Future.succeededFuture(
        RepairAnswer.newBuilder()
            .setObstacle(welcome.getText())
            .setRemoved(welcome.getRefusal() == Refusal.REMOVED)
            .build());
  }

  private void passwords(GrpcServerRequest<PasswordsRequest, PasswordsAnswer> request) {
    // A member with certificates may have a plain listener, too.
    boolean mutualTls = request.connection().isSsl() && network.self().tls().isMutual();
    request
        .last()
        .compose(
            asked ->
                mutualTls && network.addresses().urls().containsKey(asked.getGreeting().getFrom())
                    ? admit(asked.getGreeting(), () -> requests.passwords(asked))
                    : Future.failedFuture("only for members, over mutual TLS"))
        .onComplete(answer -> respond(request, answer));
  }

  /** Answers a request if its greeting is accepted. */
  private <A> Future<A> admit(PeerGreeting greeting, Supplier<Future<A>> answer) {
    PeerWelcome welcome = network.check(greeting);
    return welcome.getRefusal() == Refusal.NONE
        ? answer.get()
        : Future.failedFuture(new PeerUnavailableException(welcome.getText()));
  }

  /** A greeting that is absent or malformed counts as an empty one, which is refused. */
  private static PeerGreeting greetingIn(@Nullable String base64) {
    try {
      return PeerGreeting.parseFrom(Base64.getDecoder().decode(base64 == null ? "" : base64));
    } catch (InvalidProtocolBufferException | IllegalArgumentException malformed) {
      return PeerGreeting.getDefaultInstance();
    }
  }

  private long deadlineNs(GrpcServerRequest<?, ?> request) {
    long timeoutNs = TimeUnit.MILLISECONDS.toNanos(request.timeout());
    return loop.nowNs() + (timeoutNs == 0 ? TimeoutPolicy.DEFAULT_REQUEST_TIMEOUT_NS : timeoutNs);
  }

  static <A> void respond(GrpcServerRequest<?, A> request, AsyncResult<A> answer) {
    PeerGrpc.respond(
        () ->
            answer.succeeded()
                ? request.response().end(answer.result())
                : request.response().status(GrpcStatus.UNAVAILABLE).end());
  }
}

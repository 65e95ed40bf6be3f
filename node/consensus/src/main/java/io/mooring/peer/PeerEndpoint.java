package io.mooring.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.Check;
import io.mooring.base.TimeoutPolicy;
import io.mooring.eventloop.Loop;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.net.vertx.VertxAdapters;
import io.mooring.peer.PeerMethod.Access;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcHeaderNames;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerRequest;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The server side of the peer transport. It serves other members' gRPC calls on the peer event
 * loop, where the listeners run, and hands Raft connections over to the Raft event loop. A read
 * replica uses a {@link ReplicaEndpoint} instead of listeners.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class PeerEndpoint implements Handler<HttpServerRequest> {

  private static final String GRPC = "application/grpc";

  private final PeerNetwork network;
  private final Loop loop;
  private final GrpcServer server;

  /** The handler of each declared method, by name. Any thread may replace one. */
  private final Map<String, PeerMethod.Handler<?, ?>> handlers = new ConcurrentHashMap<>();

  private final Map<String, PeerMethod<?, ?>> methodsByName = new HashMap<>();
  private volatile @Nullable SnapshotSink snapshotSink;

  PeerEndpoint(PeerNetwork network, List<PeerMethod<?, ?>> methods) {
    this.network = network;
    this.loop = network.peerLoop();
    this.server = network.newServer();
    methods.forEach(this::declare);
    server.callHandler(
        PeerGrpc.serverMethod(PeerGrpc.FETCH), call -> network.snapshotSender().onFetch(call));
  }

  private <Q extends MessageLite, A extends MessageLite> void declare(PeerMethod<Q, A> method) {
    methodsByName.put(method.name(), method);
    handlers.put(method.name(), (request, call) -> Future.failedFuture("this member is starting"));
    PeerGrpc.serve(server, method, (request, call) -> dispatch(method, request, call));
  }

  /** See {@link PeerNetwork#serve}. */
  void serve(PeerMethod<?, ?> method, PeerMethod.Handler<?, ?> handler) {
    Check.that(handlers.replace(method.name(), handler) != null, "peer method was not declared");
  }

  /** See {@link PeerNetwork#setSnapshotSink}. */
  void setSnapshotSink(SnapshotSink sink) {
    server.callHandler(
        PeerGrpc.serverMethod(PeerGrpc.TRANSFER),
        request ->
            new SnapshotReceiver(network, TransferCall.accepted(request), request, sink).start());
    snapshotSink = sink;
  }

  @Nullable SnapshotSink snapshotSink() {
    return snapshotSink;
  }

  /** Returns the declared method with this name, or null if there is none. */
  @Nullable PeerMethod<?, ?> method(String name) {
    return methodsByName.get(name);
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

  /** Handles a request that {@link #serves} matches. */
  @Override
  public void handle(HttpServerRequest request) {
    if (network.isRepairing() && !PeerGrpc.TRANSFER_PATH.equals(request.path())) {
      request.connection().close(); // appear to be down, except to snapshot transfers
    } else if (isUpgrade(request)) {
      upgrade(request);
    } else {
      dispatchGrpc(server, request);
    }
  }

  /** Passes a request to the gRPC server. */
  static void dispatchGrpc(GrpcServer server, HttpServerRequest request) {
    if (!request.headers().contains(GrpcHeaderNames.GRPC_ENCODING)) {
      // vertx-grpc throws if a message has the compressed flag but the call specifies no encoding.
      request.headers().set(GrpcHeaderNames.GRPC_ENCODING, "identity");
    }
    server.handle(VertxAdapters.pausableAfterEnd(request));
  }

  private void upgrade(HttpServerRequest request) {
    boolean reverse = isReverse(request);
    takeOver(request, network::takeOver)
        .onSuccess(frames -> network.raftLoop().execute(() -> network.onAccepted(frames, reverse)));
  }

  /** Accepts an upgrade request and turns its connection into a {@link FrameChannel}. */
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

  /** Passes a call to its handler if the caller has the access that the method requires. */
  private <Q extends MessageLite, A extends MessageLite> Future<A> dispatch(
      PeerMethod<Q, A> method, Q request, GrpcServerRequest<Q, A> call) {
    if (method.access() != Access.ANYONE) {
      PeerMethod.GreetingField<Q> field = method.greetingField();
      PeerGreeting greeting =
          field == null
              ? parseGreeting(call.headers().get(PeerGrpc.GREETING))
              : field.get().apply(request);
      if (method.access() == Access.MUTUAL_TLS && !isAuthenticated(greeting.getFrom(), call)) {
        return Future.failedFuture("only for members, over mutual TLS");
      }
      if (ReplicaIds.isReplica(greeting.getFrom()) && !network.isAcceptedReplica(greeting)) {
        return Future.failedFuture("this read replica is not connected");
      }
      GreetingResponse welcome = network.checkGreeting(greeting);
      if (welcome.getRejection() != Rejection.NONE) {
        Function<GreetingResponse, A> rejection = method.rejection();
        return rejection == null
            ? Future.failedFuture(welcome.getText())
            : Future.succeededFuture(rejection.apply(welcome));
      }
    }
    Channel channel = NettyChannel.of(call.connection());
    boolean isLocal = channel != null && NettyChannel.isLocal(channel);
    return handler(method)
        .handle(
            request,
            new PeerMethod.Call(deadlineNs(call), call.connection().sslSession(), isLocal));
  }

  @SuppressWarnings("unchecked") // PeerNetwork.serve requires the method's types
  <Q extends MessageLite, A extends MessageLite> PeerMethod.Handler<Q, A> handler(
      PeerMethod<Q, A> method) {
    return (PeerMethod.Handler<Q, A>) Check.present(handlers.get(method.name()), "no handler");
  }

  /** Checks the connection itself, because a member with TLS may also have a plaintext listener. */
  private boolean isAuthenticated(long memberId, GrpcServerRequest<?, ?> call) {
    return call.connection().isSsl()
        && network.self().tls().isMutual()
        && (network.addresses().urls().containsKey(memberId) || ReplicaIds.isReplica(memberId));
  }

  /** Treats a missing or malformed greeting as an empty one, which is then rejected. */
  private static PeerGreeting parseGreeting(@Nullable String base64) {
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
}

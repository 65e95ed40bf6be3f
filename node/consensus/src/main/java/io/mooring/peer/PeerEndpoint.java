package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferResponse;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.Check;
import io.mooring.base.TimeoutPolicy;
import io.mooring.eventloop.Loop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.net.vertx.VertxAdapters;
import io.mooring.peer.PeerMethod.Access;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcHeaderNames;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerRequest;
import java.net.URI;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The server side of the peer transport. It serves other members' gRPC calls on the peer event
 * loop, where the listeners run, and hands Raft connections over to the Raft event loop. A read
 * replica has no listeners, so its calls arrive on the Raft streams, and it fetches its snapshots.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class PeerEndpoint implements Handler<HttpServerRequest> {

  private static final String GRPC = "application/grpc";

  private final PeerNetwork network;
  private final Loop loop;
  private final GrpcServer server;
  private final PeerWarnings warnings;

  /** The handler of each declared method, by name. Any thread may replace one. */
  private final Map<String, PeerMethod.Handler<?, ?>> handlers = new ConcurrentHashMap<>();

  private final Map<String, PeerMethod<?, ?>> methodsByName = new HashMap<>();
  private volatile @Nullable SnapshotSink snapshotSink;

  PeerEndpoint(PeerNetwork network, List<PeerMethod<?, ?>> methods) {
    this.network = network;
    this.loop = network.peerLoop();
    this.server = network.newServer();
    this.warnings = new PeerWarnings(loop);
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

  /** Opens the call on which a member sends this read replica a Raft snapshot. Thread-safe. */
  void fetchSnapshot(long memberId) {
    loop.execute(() -> {
      List<URI> urls = network.callUrls(memberId);
      SnapshotSink sink = snapshotSink;
      if (urls != null && sink != null) {
        fetchSnapshot(memberId, urls, sink);
      }
    });
  }

  private void fetchSnapshot(long memberId, List<URI> urls, SnapshotSink sink) {
    PeerClient client = network.newClient(warnings);
    client
        .request(urls, PeerGrpc.clientMethod(PeerGrpc.FETCH))
        .compose(request -> {
          request.connection().closeHandler(closed -> client.close());
          request.exceptionHandler(cause -> {}); // the response reports the failure too
          request.write(
              TransferResponse.newBuilder().setGreeting(network.streamGreeting(memberId)).build());
          TransferCall<TransferFrame, TransferResponse> call = TransferCall.dialed(request);
          return call.in().onSuccess(in -> new SnapshotReceiver(network, call, in, sink).start());
        })
        .onFailure(cause -> {
          client.close();
          warnings.warn(
              "cannot fetch a Raft snapshot from member %s: %s"
                  .formatted(network.name(memberId), ConnectFailure.reason(cause)));
        });
  }

  /**
   * Handles a call that a member has sent to this read replica on its Raft stream.
   *
   * @param tls the stream's session, or null if it does not use TLS
   * @return completes on the Raft event loop
   */
  Future<ByteString> handleFromStream(RenewalRequest request, @Nullable SSLSession tls) {
    PeerMethod<?, ?> method = methodsByName.get(request.getMethod());
    boolean isMutualTls = tls != null && network.self().tls().isMutual();
    if (method == null
        || !network.self().isReplica()
        || (method.access() == Access.MUTUAL_TLS && !isMutualTls)) {
      return Future.failedFuture("not supported");
    }
    Promise<ByteString> response = network.raftLoop().promise();
    loop.execute(() -> handleFromStream(method, request, tls).onComplete(response));
    return response.future();
  }

  private <Q extends MessageLite, A extends MessageLite> Future<ByteString> handleFromStream(
      PeerMethod<Q, A> method, RenewalRequest request, @Nullable SSLSession tls) {
    PeerMethod.Call call =
        new PeerMethod.Call(loop.nowNs() + request.getTimeoutNs(), tls, /* isLocal= */ false);
    return PeerGrpc.parse(method.request(), request.getPayload())
        .compose(parsed -> handler(method).handle(parsed, call))
        .map(MessageLite::toByteString);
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
  private <Q extends MessageLite, A extends MessageLite> PeerMethod.Handler<Q, A> handler(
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

package io.mooring.net.http;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.lite.ProtoLiteUtils;
import io.grpc.stub.ClientCalls;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.Resources;
import io.mooring.eventloop.Loop;
import io.mooring.net.gateway.JsonGateway;
import io.mooring.net.grpc.GrpcHandler;
import io.mooring.net.grpc.GrpcRoutes;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.net.grpc.LargeRequestQueue;
import io.mooring.net.grpc.LeaderGate;
import io.mooring.net.grpc.LearnerGuard;
import io.mooring.net.grpc.RequestMemoryLimiter;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.transport.Transport;
import io.vertx.ext.web.Router;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * A listening server with routes that the test chooses, for gRPC and for the JSON gateway, and a
 * grpc-java channel to it.
 */
public final class WireFixture implements AutoCloseable {

  /** Whether the member is a learner. */
  public volatile boolean learner;

  public static final int MAX_MESSAGE_BYTES = 2 << 20;

  private static final long ELECTION_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);

  public final MemoryAccount gatewayMemory = new MemoryAccount(32 << 20);
  public final MemoryAccount decodedMemory = new MemoryAccount(32 << 20);

  private final Vertx vertx;
  private final GrpcStats stats = new GrpcStats(/* recordsDurations= */ false);
  final ClientConnections connections;
  private final ClientServer server;
  private final ManagedChannel channel;
  private volatile long leaderlessNs;

  public WireFixture(BiConsumer<GrpcRoutes, Loop> routesOf) throws Exception {
    this(2, routesOf, (router, loop) -> {});
  }

  /** Returns a queue that admits messages of so many bytes together, and lets so many wait. */
  public static LargeRequestQueue largeRequests(
      int maxMessageBytes, long maxBytes, int maxWaiting) {
    return new LargeRequestQueue(
        maxMessageBytes, 1, new MemoryAccount(2 * maxBytes), new MemoryAccount(maxWaiting));
  }

  public WireFixture(
      int loops, BiConsumer<GrpcRoutes, Loop> routesOf, BiConsumer<Router, Loop> pagesOf)
      throws Exception {
    this(
        loops,
        routesOf,
        pagesOf,
        largeRequests(MAX_MESSAGE_BYTES, 64 << 20, 1_000),
        ClientConnections.Settings.DEFAULT);
  }

  public WireFixture(
      int loops,
      BiConsumer<GrpcRoutes, Loop> routesOf,
      BiConsumer<Router, Loop> pagesOf,
      LargeRequestQueue requests,
      ClientConnections.Settings settings)
      throws Exception {
    connections = new ClientConnections(settings);
    ConnectionAcceptor acceptor = new ConnectionAcceptor(connections, Resources.PROCESS);
    vertx = Vertx.builder().withTransport(acceptor.wrap(Transport.NIO)).build();
    server =
        ClientServer.start(
                vertx,
                List.of(listener("127.0.0.1", 0)),
                loops,
                connections,
                loop -> {
                  GrpcRoutes routes = new GrpcRoutes(new LearnerGuard(() -> learner));
                  routesOf.accept(routes, loop);
                  GrpcHandler handler =
                      new GrpcHandler(
                          loop,
                          requests,
                          new RequestMemoryLimiter(Limits.TXN_OPERATIONS, decodedMemory),
                          routes,
                          stats,
                          new LeaderGate(loop, () -> leaderlessNs, ELECTION_TIMEOUT_NS),
                          /* region= */ "");
                  return new ClientHandlers(
                      handler,
                      new HttpRouter(
                          vertx,
                          router -> {
                            new JsonGateway(handler.calls(), gatewayMemory, () -> false)
                                .addTo(router);
                            pagesOf.accept(router, loop);
                          }),
                      Map.of(),
                      () -> {});
                })
            .toCompletionStage()
            .toCompletableFuture()
            .get(60, TimeUnit.SECONDS);
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port()).usePlaintext().build();
  }

  public int port() {
    return server.ports().get(0);
  }

  public ManagedChannel channel() {
    return channel;
  }

  public Vertx vertx() {
    return vertx;
  }

  /** Open calls, and some that have just ended. */
  public int openStreams() {
    return connections.streams();
  }

  /** Returns how many connections the server has ended for each reason, without zeros. */
  public Map<ClientConnections.Reason, Long> endedConnections() {
    Map<ClientConnections.Reason, Long> ended = new EnumMap<>(ClientConnections.Reason.class);
    connections.forEachReason((reason, count) -> {
      if (count > 0) {
        ended.put(reason, count);
      }
    });
    return ended;
  }

  public GrpcStats stats() {
    return stats;
  }

  public void hasLeader(boolean value) {
    leaderlessNs = value ? 0 : ELECTION_TIMEOUT_NS;
  }

  /** The leader has just been lost. Time stands still until {@link #hasLeader} decides. */
  public void beginElection() {
    leaderlessNs = 1;
  }

  /** Returns the descriptor of an RPC for grpc-java. */
  public static <Q extends MessageLite, R extends MessageLite> MethodDescriptor<Q, R> method(
      MethodDescriptor.MethodType type, String path, Q request, R reply) {
    return MethodDescriptor.<Q, R>newBuilder()
        .setType(type)
        .setFullMethodName(path.substring(1))
        .setRequestMarshaller(ProtoLiteUtils.marshaller(request))
        .setResponseMarshaller(ProtoLiteUtils.marshaller(reply))
        .build();
  }

  /** Calls a unary method and waits. */
  public <Q extends MessageLite, R extends MessageLite> R call(String path, Q request, R reply) {
    return call(path, request, reply, CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS));
  }

  /** Calls a unary method and waits. */
  public <Q extends MessageLite, R extends MessageLite> R call(
      String path, Q request, R reply, CallOptions options) {
    return ClientCalls.blockingUnaryCall(
        channel, method(MethodDescriptor.MethodType.UNARY, path, request, reply), options, request);
  }

  @Override
  public void close() throws Exception {
    channel.shutdownNow();
    server.stop().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  /** Returns a listener with the default limits, for plain connections. */
  private static ClientListener listener(String host, int port) {
    return new ClientListener(
        SocketAddress.inetSocketAddress(port, host),
        ClientListener.Traffic.ALL,
        Limits.STREAMS_PER_CONNECTION,
        Resources.PROCESS.streamWindowBytes(),
        null,
        false,
        "");
  }
}

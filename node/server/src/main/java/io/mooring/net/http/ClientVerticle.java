package io.mooring.net.http;

import io.mooring.base.Check;
import io.mooring.base.ParseFailure;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.grpc.CallDispatcher;
import io.mooring.net.grpc.GrpcHandler;
import io.mooring.net.http.ClientListener.Traffic;
import io.mooring.net.http2.ServerConnection;
import io.mooring.net.tls.CertificateUser;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.net.vertx.PrefaceSplitter;
import io.mooring.net.vertx.StreamRelay;
import io.mooring.net.vertx.VertxContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of every client request. It listens on the client addresses on one event loop,
 * and passes each request to that loop's gRPC or HTTP handler.
 *
 * <p>A member deploys one verticle per client event loop. They all share the addresses, and Vert.x
 * distributes the connections among them. A connection and its requests stay on one event loop.
 * Only consensus, the reader threads and other members do work elsewhere, and their results return
 * to that loop.
 *
 * <p>The path of a {@code Put}:
 *
 * <pre>
 * ServerConnection              an HTTP/2 stream with gRPC's content type
 *   GrpcHandler.handle          path, encoding, metadata, deadline
 *     UnaryCall.onMessage       decoded message, learner guard
 *       KvService.put           quota, validation
 *         Proposer.propose      authentication
 *           Admission           admission control; consensus then replicates and applies
 *         Proposer.reply        encoded response with its header
 *     UnaryCall.finish          response and trailers, in one write
 * </pre>
 */
final class ClientVerticle extends VerticleBase {

  private static final Logger LOG = LoggerFactory.getLogger(ClientVerticle.class);

  private static final int MAX_PENDING_FLUSHES = 1024;

  /**
   * The number of reads, of up to 64 KiB each, from one connection before the event loop moves on
   * to other connections, timers and responses. Netty's default of 16 can deliver thousands of
   * calls per iteration, and a lease renewal needs several iterations.
   */
  private static final int READS_PER_ITERATION = 1;

  private final List<ClientListener> listeners;
  private final ClientConnections connections;
  private final Function<VertxLoop, ClientHandlers> handlerFactory;
  private final List<HttpServer> servers = new ArrayList<>();
  private final Set<ServerConnection> http2Connections = new HashSet<>();
  private Runnable drain = () -> {};
  private @Nullable CallDispatcher calls;

  /**
   * Creates the verticle for one client event loop.
   *
   * @param handlerFactory builds the loop's handlers; called on the loop before it starts listening
   */
  ClientVerticle(
      List<ClientListener> listeners,
      ClientConnections connections,
      Function<VertxLoop, ClientHandlers> handlerFactory) {
    this.listeners = listeners;
    this.connections = connections;
    this.handlerFactory = handlerFactory;
  }

  @Override
  public Future<?> start() {
    ClientHandlers handlers = handlerFactory.apply(new VertxLoop(context));
    calls = handlers.grpc().calls();
    drain =
        () -> {
          handlers.grpc().drain();
          handlers.drain().run();
        };
    List<Future<HttpServer>> listening = new ArrayList<>();
    for (int i = 0; i < listeners.size(); i++) {
      ClientListener listener = listeners.get(i);
      HttpServer server =
          vertx
              .createHttpServer(listener.options())
              .connectionHandler(connection -> accept(handlers, listener, connection))
              .requestHandler(request -> dispatch(handlers, listener, request));
      servers.add(server);
      // With port 0, each verticle would get a different port. Using the same ID makes them share
      // one.
      SocketAddress address = listener.address();
      boolean anyPort = address.isInetSocket() && address.port() == 0;
      listening.add(
          server.listen(anyPort ? SocketAddress.sharedRandomPort(i + 1, address.host()) : address));
    }
    return Future.all(listening);
  }

  private void accept(ClientHandlers handlers, ClientListener listener, HttpConnection connection) {
    // Clients can disconnect at any time. Without this handler, Vert.x logs each disconnect as an
    // error.
    connection.exceptionHandler(cause ->
        LOG.debug("client connection failed: {}", ParseFailure.describeConnectionFailure(cause)));
    if (listener.tls() != null) {
      listener.tls().onAccepted(connection);
    }
    Channel channel = Check.present(NettyChannel.of(connection), "the connection has no channel");
    channel
        .config()
        .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
        .maxMessagesPerRead(READS_PER_ITERATION);
    Http2ConnectionHandler backend = NettyChannel.http2(connection);
    if (backend != null) {
      takeOver(channel, backend, listener, handlers.grpc(), CertificateUser.of(connection));
    } else {
      // Vert.x flushes after every watch event. This handler combines the flushes of one event loop
      // iteration.
      NettyChannel.addBeforeVertx(
          channel, new FlushConsolidationHandler(MAX_PENDING_FLUSHES, true));
      connections.guardHttp1(channel);
    }
  }

  /**
   * Takes over an HTTP/2 connection from which Vert.x has read only the settings; see {@link
   * PrefaceSplitter}. From then on, Vert.x receives only non-gRPC requests.
   *
   * @param user the user that the client's certificate identifies, or null
   */
  private void takeOver(
      Channel channel,
      Http2ConnectionHandler backend,
      ClientListener listener,
      GrpcHandler grpc,
      @Nullable String user) {
    StreamRelay relay = new StreamRelay();
    ServerConnection.Settings settings =
        new ServerConnection.Settings(
            listener.maxConcurrentStreams(),
            listener.streamWindowBytes(),
            backend.decoder().flowController().windowSize(backend.connection().connectionStream()),
            backend.encoder().flowController().initialWindowSize());
    ServerConnection http2 =
        new ServerConnection(
            channel,
            settings,
            new Http2Guard(channel, connections, listener.tls() == null),
            (stream, headers) -> {
              if (listener.traffic() != Traffic.HTTP && GrpcHandler.isGrpc(headers)) {
                grpc.handle(stream, headers, user);
              } else {
                relay.relay(stream, headers);
              }
            });
    NettyChannel.addBeforeVertx(channel, new ContextDispatcher(), http2, relay);
    connections.guardHttp2(channel, http2);
    http2Connections.add(http2);
    var _ = channel.closeFuture().addListener(closed -> http2Connections.remove(http2));
  }

  /**
   * Runs the downstream handlers in the verticle's context, so that Vert.x can detect a blocked
   * event loop.
   */
  private final class ContextDispatcher extends ChannelInboundHandlerAdapter {
    private final VertxContext verticle = new VertxContext(context);

    @Override
    public void channelRead(ChannelHandlerContext next, Object message) {
      verticle.dispatch(message, next::fireChannelRead);
    }
  }

  private static void dispatch(
      ClientHandlers handlers, ClientListener listener, HttpServerRequest request) {
    if (listener.traffic() != Traffic.GRPC) {
      handlers.dialects().getOrDefault(listener.dialect(), handlers.http()).handle(request);
    } else {
      request.response().setStatusCode(415).end();
    }
  }

  /** Runs a {@link GradualShutdown} of this event loop's connections. Any thread. */
  Future<Void> shedConnections(int loopCount) {
    CallDispatcher dispatcher = Check.present(calls, "the verticle has not started");
    return Future.future(done ->
        context.runOnContext(
            _ -> new GradualShutdown(vertx, dispatcher, http2Connections, loopCount, done).run()));
  }

  /**
   * Sends GOAWAY, and then ends the calls that would not complete on their own. A connection closes
   * once its client has received the response to its last call.
   */
  @Override
  public Future<?> stop() {
    // Vert.x would send GOAWAY in a later task, after the streams have ended.
    List.copyOf(http2Connections).forEach(ServerConnection::shutDown);
    List<Future<Void>> closed = new ArrayList<>();
    for (HttpServer server : servers) {
      closed.add(server.shutdown(ServerConnection.SHUTDOWN_SECONDS, TimeUnit.SECONDS));
    }
    drain.run();
    return Future.join(closed);
  }

  /** Returns the bound ports, in listener order. May be called from any thread after startup. */
  List<Integer> ports() {
    return servers.stream().map(HttpServer::actualPort).toList();
  }
}

/**
 * Isolates a member's dependencies on Vert.x internals: classes in its {@code impl}, {@code
 * internal} and {@code spi} packages, its handler and logger names, and the order in which it sets
 * up a connection. Start with {@link VertxContext} and {@link NettyChannel}.
 *
 * <p>Any Vert.x release may change these internals, so begin an upgrade here. No signature in this
 * package exposes an internal Vert.x type.
 *
 * <p>The compiler catches renames, but it cannot check these assumptions:
 *
 * <ul>
 *   <li>{@code AcceptingTransport}: It delegates every transport method, including new default
 *       methods. Vert.x sets no handler of its own on a listening channel. Tested by {@code
 *       ConnectionsTest}, {@code SharedPortTest}, {@code NoiseIT}.
 *   <li>{@code NettyChannel}: A pipeline's last handler is named {@code handler}. HTTP/2 uses
 *       Netty's {@code Http2ConnectionHandler}. Shutdown sends a {@code ShutdownEvent} through the
 *       pipeline. Tested by {@code ClientConnectionsTest}, {@code StopIT}.
 *   <li>{@code PooledHandshakes}, {@code FixedSslContextOptions}: Vert.x creates each TLS handler
 *       from the context in the engine options. Tested by {@code TlsSupportTest}.
 *   <li>{@code PrefaceSplitter}: Vert.x reports an HTTP/2 connection during the read that delivers
 *       the client's settings. Tested by {@code ServerConnectionTest}, {@code AbusiveClientsTest}.
 *   <li>{@code StreamRelay}: Vert.x writes whole frames, and honors settings that replace the
 *       client's. Tested by {@code StreamRelayTest}.
 *   <li>{@code VerticleLoops}: A deployment takes its event loop from the group, on the deploying
 *       thread. Tested by {@code VerticleLoopsTest}.
 *   <li>{@code VertxAdapters}: The router calls {@code isValidAuthority}. vertx-grpc pauses a
 *       request after it ends. A gRPC client can be created for a single connection. Tested by
 *       {@code StatusPagesTest}, {@code SnapshotStreamTest}, {@code GrpcConnectionsTest}.
 *   <li>{@code VertxContext}: Timers and promises stay on their context. A channel can move to a
 *       context's event loop after Vert.x considers it closed ({@code peer/FrameChannel}). A
 *       starting verticle's context closes with Vert.x. Tested by {@code VertxLoopTest}, {@code
 *       PeerNetworkTest}, {@code MooringVerticleTest}.
 *   <li>{@code WebSocketFragmenter}: A WebSocket pipeline contains Netty's frame decoder. Tested by
 *       {@code JsonStreamTest}.
 *   <li>{@code VertxLoggers}: Two noisy loggers keep their names. Tested by {@code NoiseIT}.
 * </ul>
 *
 * <p>The client cannot depend on {@code node}, so it has two such classes of its own. {@code
 * client/internal/VertxInternals} accesses a connection's channel and Vert.x's close hooks, and is
 * covered by {@code it/client} in {@code testing/tests}. {@code ClusterManagerProvider} in {@code
 * client/vertx} implements a Vert.x interface that has an internal parameter type.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.vertx;

import org.jspecify.annotations.NullMarked;

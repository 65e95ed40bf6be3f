package io.mooring.net.grpc;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.mooring.base.Check;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.RequestHandler;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Maps each RPC to the service method that handles it. Each client event loop has its own table,
 * because services keep per-loop state. The table is complete before the server starts listening.
 */
public final class GrpcRoutes {

  private final Map<String, Route<?>> byPath = new LinkedHashMap<>();
  private final LearnerGuard learnerGuard;

  /** Creates an empty table. {@code learnerGuard} checks every call first. */
  public GrpcRoutes(LearnerGuard learnerGuard) {
    this.learnerGuard = learnerGuard;
  }

  /** A service method with one request and one response. Called on the client event loop. */
  @FunctionalInterface
  public interface UnaryMethod<Q> {
    /**
     * Handles a request.
     *
     * @return the response, completed on the client event loop; fails with an {@link
     *     io.mooring.api.error.EtcdException} to reject the request
     */
    Future<ReplyBuffer> call(CallContext context, Q request);
  }

  /** A long-running {@link UnaryMethod} that abandons its work once the call is canceled. */
  @FunctionalInterface
  public interface CancelableUnaryMethod<Q> {
    /**
     * Handles a request, like {@link UnaryMethod#call}.
     *
     * @param canceled whether the client has disconnected or the deadline has expired; must be
     *     polled on the event loop
     */
    Future<ReplyBuffer> call(CallContext context, Q request, BooleanSupplier canceled);
  }

  /**
   * A service method with one request and a stream of responses. Called on the client event loop.
   */
  @FunctionalInterface
  public interface ServerStreamMethod<Q> {
    /** Starts responding. The service ends or fails the stream later. */
    void call(CallContext context, Q request, ReplyStream replies);
  }

  /** A bidirectional streaming service method. Called on the client event loop. */
  @FunctionalInterface
  public interface BidiMethod<Q> {
    /**
     * Accepts a call before its first message arrives.
     *
     * @return the handler for the client's messages
     */
    RequestHandler<Q> open(CallContext context, ReplyStream replies);
  }

  /**
   * One served RPC. Exactly one of the three service methods is non-null.
   *
   * @param longLived whether a call may stay open until the client ends it
   */
  record Route<Q extends Message>(
      GrpcMethod method,
      RequestType<Q> request,
      @Nullable CancelableUnaryMethod<Q> unary,
      @Nullable ServerStreamMethod<Q> serverStream,
      @Nullable BidiMethod<Q> bidi,
      boolean longLived) {}

  /**
   * Adds a unary RPC.
   *
   * @param path a path such as {@code /etcdserverpb.KV/Put}; must be part of the API and not yet in
   *     this table
   */
  public <Q extends Message> GrpcRoutes unary(
      String path, Parser<Q> parser, UnaryMethod<Q> handler) {
    return cancelableUnary(
        path, parser, (context, request, canceled) -> handler.call(context, request));
  }

  /** Adds a long-running unary RPC that abandons its work once the call is canceled. */
  public <Q extends Message> GrpcRoutes cancelableUnary(
      String path, Parser<Q> parser, CancelableUnaryMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.UNARY,
        m -> new Route<>(m, typeOf(m, parser), handler, null, null, false));
  }

  /** Adds a server-streaming RPC. */
  public <Q extends Message> GrpcRoutes serverStream(
      String path, Parser<Q> parser, ServerStreamMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.SERVER_STREAM,
        m -> new Route<>(m, typeOf(m, parser), null, handler, null, false));
  }

  /** Adds a server-streaming RPC whose stream stays open until the client ends it. */
  public <Q extends Message> GrpcRoutes longLivedStream(
      String path, Parser<Q> parser, ServerStreamMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.SERVER_STREAM,
        m -> new Route<>(m, typeOf(m, parser), null, handler, null, true));
  }

  /**
   * Adds a unary RPC that may wait for other clients, for example to acquire a lock. The method
   * sends one response and ends the call. It can use {@link ReplyStream#onClose} to detect that the
   * client has given up.
   */
  public <Q extends Message> GrpcRoutes waitingUnary(
      String path, Parser<Q> parser, ServerStreamMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.UNARY,
        m -> new Route<>(m, typeOf(m, parser), null, handler, null, true));
  }

  /** Adds a bidirectional streaming RPC. */
  public <Q extends Message> GrpcRoutes bidi(String path, Parser<Q> parser, BidiMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.BIDI_STREAM,
        m -> new Route<>(m, typeOf(m, parser), null, null, handler, true));
  }

  LearnerGuard learnerGuard() {
    return learnerGuard;
  }

  /** Returns all routes by path. Callers must not modify the map. */
  Map<String, Route<?>> byPath() {
    return byPath;
  }

  private static <Q extends Message> RequestType<Q> typeOf(GrpcMethod method, Parser<Q> parser) {
    return new RequestType<>(EtcdApi.descriptor(method).getInputType(), parser);
  }

  private GrpcRoutes add(String path, GrpcMethod.Kind kind, Function<GrpcMethod, Route<?>> route) {
    GrpcMethod method = Check.present(EtcdApi.byPath(path), "the API has no such RPC");
    Check.that(method.kind() == kind, "the handler kind does not match the RPC");
    Check.that(byPath.put(path, route.apply(method)) == null, "duplicate route for the RPC");
    return this;
  }
}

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
 * Maps each RPC to the service method that answers it. Each client loop has its own table, because
 * services keep state of their loop. It is complete before the server listens.
 */
public final class GrpcRoutes {

  private final Map<String, Route<?>> byPath = new LinkedHashMap<>();
  private final LearnerGuard learnerGuard;

  /** Creates an empty table; every call is first checked by the guard. */
  public GrpcRoutes(LearnerGuard learnerGuard) {
    this.learnerGuard = learnerGuard;
  }

  /** A service method that answers one request with one reply. Called on the client loop. */
  @FunctionalInterface
  public interface UnaryMethod<Q> {
    /**
     * Answers a request.
     *
     * @return the reply, on the client loop; fails with an {@link
     *     io.mooring.api.error.EtcdException} to refuse the request
     */
    Future<ReplyBuffer> call(CallContext context, Q request);
  }

  /** A {@link UnaryMethod} that works for so long that it stops when its client has left. */
  @FunctionalInterface
  public interface LongUnaryMethod<Q> {
    /**
     * Answers a request, like {@link UnaryMethod#call}.
     *
     * @param ended whether the call has ended, by its client or its deadline; asked on the loop
     */
    Future<ReplyBuffer> call(CallContext context, Q request, BooleanSupplier ended);
  }

  /** A service method that answers one request with many replies. Called on the client loop. */
  @FunctionalInterface
  public interface ServerStreamMethod<Q> {
    /** Starts to answer; the service ends or fails the stream later. */
    void call(CallContext context, Q request, ReplyStream replies);
  }

  /** A service method with a stream in both directions. Called on the client loop. */
  @FunctionalInterface
  public interface BidiMethod<Q> {
    /**
     * Accepts a call, before its first message has arrived.
     *
     * @return handles the client's messages
     */
    RequestHandler<Q> open(CallContext context, ReplyStream replies);
  }

  /**
   * One RPC that is served. Exactly one of the three methods is not null.
   *
   * @param endless whether calls have no end of their own, so that only their clients end them
   */
  record Route<Q extends Message>(
      GrpcMethod method,
      RequestType<Q> request,
      @Nullable LongUnaryMethod<Q> unary,
      @Nullable ServerStreamMethod<Q> serverStream,
      @Nullable BidiMethod<Q> bidi,
      boolean endless) {}

  /**
   * Adds a unary RPC.
   *
   * @param path such as {@code /etcdserverpb.KV/Put}; must be in the API and not yet in this table
   */
  public <Q extends Message> GrpcRoutes unary(
      String path, Parser<Q> parser, UnaryMethod<Q> handler) {
    return longUnary(path, parser, (context, request, ended) -> handler.call(context, request));
  }

  /** Adds a unary RPC that stops its work when the client has left. */
  public <Q extends Message> GrpcRoutes longUnary(
      String path, Parser<Q> parser, LongUnaryMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.UNARY,
        m -> new Route<>(m, typeOf(m, parser), handler, null, null, false));
  }

  /** Adds an RPC that answers one request with a stream. */
  public <Q extends Message> GrpcRoutes serverStream(
      String path, Parser<Q> parser, ServerStreamMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.SERVER_STREAM,
        m -> new Route<>(m, typeOf(m, parser), null, handler, null, false));
  }

  /** Adds an RPC that answers one request with a stream which only the client ends. */
  public <Q extends Message> GrpcRoutes endlessStream(
      String path, Parser<Q> parser, ServerStreamMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.SERVER_STREAM,
        m -> new Route<>(m, typeOf(m, parser), null, handler, null, true));
  }

  /**
   * Adds a unary RPC that may wait for other clients, for example for a lock. The method sends one
   * reply and ends the call. It can see that the client gives up, with {@link ReplyStream#onClose}.
   */
  public <Q extends Message> GrpcRoutes waiting(
      String path, Parser<Q> parser, ServerStreamMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.UNARY,
        m -> new Route<>(m, typeOf(m, parser), null, handler, null, true));
  }

  /** Adds an RPC with streams in both directions. */
  public <Q extends Message> GrpcRoutes bidi(String path, Parser<Q> parser, BidiMethod<Q> handler) {
    return add(
        path,
        GrpcMethod.Kind.BIDI_STREAM,
        m -> new Route<>(m, typeOf(m, parser), null, null, handler, true));
  }

  LearnerGuard learnerGuard() {
    return learnerGuard;
  }

  /** All routes; read only. */
  Map<String, Route<?>> byPath() {
    return byPath;
  }

  private static <Q extends Message> RequestType<Q> typeOf(GrpcMethod method, Parser<Q> parser) {
    return new RequestType<>(EtcdApi.descriptor(method).getInputType(), parser);
  }

  private GrpcRoutes add(String path, GrpcMethod.Kind kind, Function<GrpcMethod, Route<?>> route) {
    GrpcMethod method = Check.present(EtcdApi.byPath(path), "the API has no such RPC");
    Check.that(method.kind() == kind, "the method has another kind than its RPC");
    Check.that(byPath.put(path, route.apply(method)) == null, "the RPC has two routes");
    return this;
  }
}

package io.mooring.net.grpc;

import com.google.protobuf.Message;
import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** A call with one request and one response. */
final class UnaryCall<Q extends Message> extends Call<Q> {

  /** grpc-go's prefix for every unary RPC, including those that a {@link StreamCall} serves. */
  static final String DECODE_ERROR_PREFIX = "grpc: error unmarshalling request";

  private final GrpcRoutes.CancelableUnaryMethod<Q> method;
  private boolean received;

  /**
   * Whether the service is using the request. It keeps doing so even if the client cancels the
   * call.
   */
  private boolean serving;

  /**
   * Creates the call.
   *
   * @param rejection the error with which to reject the call because of its metadata, or null. As
   *     in etcd, the message is decoded first, so the client gets this error only if the message is
   *     valid
   */
  UnaryCall(
      CallDispatcher calls,
      GrpcRoutes.Route<Q> route,
      CallTransport transport,
      CallContext context,
      @Nullable WireError rejection) {
    super(calls, route, transport, context, rejection);
    this.method = Check.present(route.unary(), "the route has no unary method");
  }

  @Override
  void onStart() {}

  @Override
  void onMessage(Q message) {
    if (received) {
      return;
    }
    received = true;
    WireError error = calls().learnerGuard().checkUnary(route().method().path(), message);
    if (error == null) {
      error = rejection();
    }
    if (error != null) {
      finish(error);
    } else {
      Future<ReplyBuffer> reply = method.call(context(), message, this::isClosed);
      serving = true;
      reply.onComplete(this::reply);
    }
  }

  private void reply(AsyncResult<ReplyBuffer> result) {
    serving = false;
    releaseRequests();
    if (result.succeeded()) {
      finish(result.result());
    } else {
      finishWithFailure(result.cause());
    }
  }

  @Override
  void onRequestEnd() {
    if (!received) {
      finish(new TransportError(Code.INTERNAL, "unexpected EOF"));
    }
  }

  @Override
  void onClosed() {
    if (!serving) {
      releaseRequests();
    }
  }

  @Override
  boolean isLongLived() {
    return false;
  }

  @Override
  String decodeErrorPrefix() {
    return DECODE_ERROR_PREFIX;
  }
}

package io.mooring.net.grpc;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.vertx.core.AsyncResult;
import org.jspecify.annotations.Nullable;

/** A call with one request and one reply. */
final class UnaryCall<Q extends MessageLite> extends Call<Q> {

  /** The text of grpc-go for every unary RPC, also for one that a {@link StreamCall} serves. */
  static final String DECODE_ERROR_PREFIX = "grpc: error unmarshalling request";

  private final GrpcRoutes.LongUnaryMethod<Q> method;
  private boolean received;

  /**
   * Creates the call.
   *
   * @param refusal what its metadata is refused with, or null. etcd decodes the message first, so
   *     the client gets this error only if the message is valid
   */
  UnaryCall(
      CallDispatcher calls,
      GrpcRoutes.Route<Q> route,
      CallTransport transport,
      CallContext context,
      @Nullable WireError refusal) {
    super(calls, route, transport, context, refusal);
    this.method = Check.present(route.unary(), "route without a unary method");
  }

  @Override
  void onStart() {}

  @Override
  void onMessage(Q message) {
    if (received) {
      return;
    }
    received = true;
    WireError error = calls().learnerGuard().unary(route().method().path(), message);
    if (error == null) {
      error = refusal();
    }
    if (error != null) {
      finish(error);
    } else {
      method.call(context(), message, this::isClosed).onComplete(this::reply);
    }
  }

  private void reply(AsyncResult<ReplyBuffer> result) {
    if (result.succeeded()) {
      finish(result.result());
    } else {
      finishAfter(result.cause());
    }
  }

  @Override
  void onRequestEnd() {
    if (!received) {
      finish(new TransportError(Code.INTERNAL, "unexpected EOF"));
    }
  }

  @Override
  void onClosed() {}

  @Override
  boolean endless() {
    return false;
  }

  @Override
  String decodeErrorPrefix() {
    return DECODE_ERROR_PREFIX;
  }
}

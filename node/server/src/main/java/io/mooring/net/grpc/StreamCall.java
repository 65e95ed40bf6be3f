package io.mooring.net.grpc;

import com.google.protobuf.Message;
import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.RequestHandler;
import org.jspecify.annotations.Nullable;

/** A server-streaming or bidirectional call. Also serves unary RPCs that may wait, such as Lock. */
final class StreamCall<Q extends Message> extends Call<Q> implements ReplyStream {

  private static final Runnable NOTHING = () -> {};

  private Runnable onClose = NOTHING;

  /** The request handler of a bidirectional call; null for a call with a single request. */
  private @Nullable RequestHandler<Q> requests;

  /** Whether the call has been passed to its service. */
  private boolean dispatched;

  /** Whether the service has paused requests, and so may still be using the last one. */
  private boolean paused;

  /**
   * Creates the call.
   *
   * @param rejection the error with which to reject the call because of its metadata, or null
   */
  StreamCall(
      CallDispatcher calls,
      GrpcRoutes.Route<Q> route,
      CallTransport transport,
      CallContext context,
      @Nullable WireError rejection) {
    super(calls, route, transport, context, rejection);
  }

  /** Passes a bidirectional call to its service. Other calls first wait for their request. */
  @Override
  void onStart() {
    WireError error = calls().learnerGuard().checkStream(route().method().path());
    if (error == null) {
      error = rejection();
    }
    if (error != null) {
      fail(error);
    } else if (route().bidi() != null) {
      dispatched = true;
      requests = route().bidi().open(context(), this);
    }
  }

  @Override
  void onMessage(Q message) {
    if (requests != null) {
      requests.onRequest(message);
      if (!paused) {
        releaseRequests();
      }
    } else if (!dispatched && route().serverStream() != null) {
      dispatched = true;
      route().serverStream().call(context(), message, this);
    }
  }

  @Override
  void onRequestEnd() {
    if (!dispatched) {
      finish(new TransportError(Code.INTERNAL, "unexpected EOF"));
    } else if (requests != null) {
      requests.onHalfClose();
    }
  }

  @Override
  void onClosed() {
    releaseRequests();
    Runnable action = onClose;
    onClose = NOTHING;
    action.run();
  }

  @Override
  boolean isLongLived() {
    return route().longLived();
  }

  @Override
  String decodeErrorPrefix() {
    return route().method().kind() == GrpcMethod.Kind.UNARY
        ? UnaryCall.DECODE_ERROR_PREFIX
        : "grpc: failed to unmarshal the received message";
  }

  @Override
  public boolean isFull() {
    return !isClosed() && transport().isFull();
  }

  @Override
  public void send(ReplyBuffer reply) {
    write(reply);
  }

  @Override
  public boolean supportsParts() {
    return transport().supportsParts();
  }

  @Override
  public void sendPart(ReplyBuffer part, int messageBytes) {
    writePart(part, messageBytes);
  }

  @Override
  public void reset() {
    if (!isClosed()) {
      resetUnread();
    }
  }

  @Override
  public void onDrain(Runnable action) {
    if (!isClosed()) {
      transport().onDrain(action);
    }
  }

  @Override
  public void onClose(Runnable action) {
    if (isClosed()) {
      action.run();
    } else {
      onClose = action;
    }
  }

  @Override
  public void end() {
    finish();
  }

  @Override
  public void fail(WireError error) {
    finish(error);
  }

  @Override
  public void fail(Throwable cause) {
    finishWithFailure(cause);
  }

  @Override
  public void pauseRequests() {
    if (!isClosed()) {
      paused = true;
      transport().pauseRequests();
    }
  }

  @Override
  public void resumeRequests() {
    if (!isClosed()) {
      paused = false;
      releaseRequests();
      transport().resumeRequests();
    }
  }
}

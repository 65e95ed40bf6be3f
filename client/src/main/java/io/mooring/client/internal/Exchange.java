package io.mooring.client.internal;

import com.google.protobuf.MessageLite;
import io.vertx.core.AsyncResult;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.WireFormat;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One gRPC stream on one connection. Of the many ways in which vertx-grpc reports an end, its
 * observer sees exactly one. On the event loop.
 */
final class Exchange<Q extends MessageLite, R extends MessageLite> {

  /** When an exchange gives up its connection; each also does so on the later occasions. */
  enum Leaves {
    /** A watch, which resumes on the next connection. */
    WHEN_RETIRED,
    /** What can be repeated, or has no deadline that would end it. */
    WHEN_SILENT,
    /** A write: a late answer is better than an unknown outcome. */
    WHEN_CLOSED
  }

  interface Observer<R> {
    void onMessage(R message);

    /**
     * The last call, unless the exchange was cancelled.
     *
     * @param failure null for the status OK, a {@link StatusException} for another
     * @param sent false if the member has certainly seen no request
     */
    void onEnd(@Nullable Throwable failure, boolean sent);

    default Leaves leaves() {
      return Leaves.WHEN_SILENT;
    }
  }

  final Connection connection;
  private final Rpc<Q, R> rpc;
  private final Observer<R> observer;
  private @Nullable GrpcClientRequest<Q, R> stream;
  private @Nullable GrpcClientResponse<Q, R> response;

  /** Requests that wait while the connection has its most streams. */
  private @Nullable List<Q> early;

  private boolean unary;
  private boolean paused;
  private boolean ended;

  Exchange(Connection connection, Rpc<Q, R> rpc, Observer<R> observer) {
    this.connection = connection;
    this.rpc = rpc;
    this.observer = observer;
  }

  static <R> Observer<R> ignoring() {
    return new Observer<>() {
      @Override
      public void onMessage(R message) {}

      @Override
      public void onEnd(@Nullable Throwable failure, boolean sent) {}
    };
  }

  Leaves leaves() {
    return observer.leaves();
  }

  boolean isUnary() {
    return unary;
  }

  /** Whether the member may have seen a request, and has not answered. */
  boolean isInFlight() {
    return stream != null && !ended;
  }

  void open(GrpcClient grpc, @Nullable Q only, String token) {
    unary = only != null;
    grpc.request(rpc.method).onComplete(opened -> onOpened(opened, only, token));
  }

  private void onOpened(
      AsyncResult<GrpcClientRequest<Q, R>> opened, @Nullable Q only, String token) {
    if (opened.failed()) {
      abort(opened.cause());
      return;
    }
    GrpcClientRequest<Q, R> request = opened.result().format(WireFormat.PROTOBUF);
    if (ended) {
      // Only a stream that has begun can be reset, which returns its place to the connection.
      request.writeHead();
      request.cancel();
      return;
    }
    stream = request;
    request.response().onComplete(this::onResponse);
    try {
      if (!token.isEmpty()) {
        request.headers().set("token", token);
      }
      if (rpc.needsLeader()) {
        // A member that is cut off then refuses at once, before it has proposed anything.
        request.headers().set("hasleader", "true");
      }
      if (only != null) {
        request.end(only);
      } else {
        request.writeHead();
        if (early != null) {
          early.forEach(request::write);
          early = null;
        }
      }
    } catch (RuntimeException e) {
      abort(e);
    }
  }

  private void onResponse(AsyncResult<GrpcClientResponse<Q, R>> result) {
    if (result.failed()) {
      abort(result.cause());
      return;
    }
    GrpcClientResponse<Q, R> begun = result.result();
    response = begun;
    begun.invalidMessageHandler(this::abort);
    begun.exceptionHandler(this::abort);
    begun.handler(
        message -> {
          if (!ended) {
            observer.onMessage(message);
          }
        });
    if (begun.status() != null) {
      onStatus(begun);
    } else {
      begun.endHandler(end -> onStatus(begun));
      if (paused) {
        begun.pause();
      }
    }
  }

  private void onStatus(GrpcClientResponse<Q, R> last) {
    if (end()) {
      GrpcStatus status = last.status() == null ? GrpcStatus.UNKNOWN : last.status();
      String text = last.statusMessage() == null ? "" : last.statusMessage();
      observer.onEnd(
          status == GrpcStatus.OK
              ? null
              : new StatusException(connection.endpoint.toString(), status.code, text),
          true);
    }
  }

  void send(Q request) {
    if (ended) {
      return;
    }
    if (stream != null) {
      stream.write(request);
    } else {
      if (early == null) {
        early = new ArrayList<>();
      }
      early.add(request);
    }
  }

  void setPaused(boolean pause) {
    paused = pause;
    if (response != null && !ended) {
      if (pause) {
        response.pause();
      } else {
        response.resume();
      }
    }
  }

  /** Ends the exchange without telling the observer. */
  void cancel() {
    if (end()) {
      reset();
    }
  }

  /** Ends the exchange, and tells the observer. */
  void abort(Throwable cause) {
    if (end()) {
      // On a broken connection a reset fails the next stream from within, and so would recurse.
      connection.loop.execute(this::reset);
      observer.onEnd(cause, stream != null);
    }
  }

  private void reset() {
    if (stream != null) {
      stream.cancel();
      if (response != null && paused) {
        response.resume(); // unread data would count against the connection's window
      }
    }
  }

  private boolean end() {
    if (ended) {
      return false;
    }
    ended = true;
    connection.onEnded(this);
    return true;
  }
}

package io.mooring.client.internal;

import com.google.protobuf.MessageLite;
import io.mooring.api.util.RegionHeader;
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
 * One gRPC stream on one connection. vertx-grpc reports the end of a stream in many ways, and this
 * class reduces them to exactly one call to the observer. Confined to the event loop.
 */
final class Exchange<Q extends MessageLite, R extends MessageLite> {

  /**
   * The earliest connection event at which an exchange is aborted. Events listed later also abort
   * it.
   */
  enum AbortPolicy {
    /** For watches, which resume on the next connection. */
    WHEN_RETIRED,
    /** For calls that are safe to retry, and for other streams, which have no deadline. */
    WHEN_UNRESPONSIVE,
    /** For writes, where a late response is better than an unknown outcome. */
    WHEN_CLOSED
  }

  interface Observer<R> {
    void onMessage(R message);

    /**
     * Called last, unless the exchange was canceled.
     *
     * @param failure null for status OK, or a {@link StatusException} for any other status
     * @param sent false if the member definitely has not seen a request
     */
    void onEnd(@Nullable Throwable failure, boolean sent);

    default AbortPolicy abortPolicy() {
      return AbortPolicy.WHEN_UNRESPONSIVE;
    }
  }

  final Connection connection;
  private final Rpc<Q, R> rpc;
  private final Observer<R> observer;
  private @Nullable GrpcClientRequest<Q, R> stream;
  private @Nullable GrpcClientResponse<Q, R> response;

  /** Requests that are queued while the connection is at its limit of concurrent streams. */
  private @Nullable List<Q> queuedRequests;

  private boolean unary;
  private boolean askedForRegion;
  private boolean paused;
  private boolean ended;

  Exchange(Connection connection, Rpc<Q, R> rpc, Observer<R> observer) {
    this.connection = connection;
    this.rpc = rpc;
    this.observer = observer;
  }

  static <R> Observer<R> noOpObserver() {
    return new Observer<>() {
      @Override
      public void onMessage(R message) {}

      @Override
      public void onEnd(@Nullable Throwable failure, boolean sent) {}
    };
  }

  AbortPolicy abortPolicy() {
    return observer.abortPolicy();
  }

  boolean isUnary() {
    return unary;
  }

  /** Returns whether the member may have seen a request but has not finished responding. */
  boolean isInFlight() {
    return stream != null && !ended;
  }

  void open(GrpcClient grpc, @Nullable Q singleRequest, String token) {
    unary = singleRequest != null;
    grpc.request(rpc.method).onComplete(opened -> onOpened(opened, singleRequest, token));
  }

  private void onOpened(
      AsyncResult<GrpcClientRequest<Q, R>> opened, @Nullable Q singleRequest, String token) {
    if (opened.failed()) {
      abort(opened.cause());
      return;
    }
    GrpcClientRequest<Q, R> request = opened.result().format(WireFormat.PROTOBUF);
    if (ended) {
      // Only a started stream can be reset, and the reset frees its slot on the connection.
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
        // This header makes a partitioned member reject the call immediately, before proposing it.
        request.headers().set("hasleader", "true");
      }
      if (!connection.region().isComplete()) {
        askedForRegion = true;
        request.headers().set(RegionHeader.NAME, RegionHeader.QUERY);
      }
      if (singleRequest != null) {
        request.end(singleRequest);
      } else {
        request.writeHead();
        if (queuedRequests != null) {
          queuedRequests.forEach(request::write);
          queuedRequests = null;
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
    GrpcClientResponse<Q, R> grpcResponse = result.result();
    response = grpcResponse;
    grpcResponse.invalidMessageHandler(this::abort);
    grpcResponse.exceptionHandler(this::abort);
    grpcResponse.handler(message -> {
      if (askedForRegion) {
        askedForRegion = false;
        connection.onRegionHeader(grpcResponse.headers().get(RegionHeader.NAME));
      }
      if (!ended) {
        observer.onMessage(message);
      }
    });
    if (grpcResponse.status() != null) {
      onStatus(grpcResponse);
    } else {
      grpcResponse.endHandler(end -> onStatus(grpcResponse));
      if (paused) {
        grpcResponse.pause();
      }
    }
  }

  private void onStatus(GrpcClientResponse<Q, R> finishedResponse) {
    if (end()) {
      GrpcStatus status =
          finishedResponse.status() == null ? GrpcStatus.UNKNOWN : finishedResponse.status();
      String text =
          finishedResponse.statusMessage() == null ? "" : finishedResponse.statusMessage();
      observer.onEnd(status == GrpcStatus.OK ? null : new StatusException(status.code, text), true);
    }
  }

  void send(Q request) {
    if (ended) {
      return;
    }
    if (stream != null) {
      stream.write(request);
    } else {
      if (queuedRequests == null) {
        queuedRequests = new ArrayList<>();
      }
      queuedRequests.add(request);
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

  /** Ends the exchange without notifying the observer. */
  void cancel() {
    if (end()) {
      reset();
    }
  }

  /** Ends the exchange and notifies the observer. */
  void abort(Throwable cause) {
    if (end()) {
      // Defer the reset. On a broken connection it fails the next stream synchronously, which would
      // recurse.
      connection.loop.execute(this::reset);
      observer.onEnd(cause, stream != null);
    }
  }

  private void reset() {
    if (stream != null) {
      stream.cancel();
      if (response != null && paused) {
        response.resume(); // unread data would count against the connection's flow control window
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

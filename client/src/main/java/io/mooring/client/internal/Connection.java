package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.health.HealthCheckRequest;
import io.mooring.api.registry.Regions;
import io.mooring.api.util.DirectConnection;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.grpc.client.GrpcClient;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/2 connection to a member. Confined to the event loop.
 *
 * <p>A paused process or a vanished machine does not close its sockets, so the connection probes a
 * member from which it has received nothing for a while. The probe is a health check rather than an
 * HTTP/2 ping, because etcd disconnects clients that ping often. Idle time is counted in timer
 * ticks, so that a pause of this JVM is not mistaken for an unresponsive member.
 *
 * <p>The probes also keep the connection alive through NAT while a stream is open. With no open
 * stream, the {@link Transport}'s periodic member list request serves both purposes.
 */
final class Connection {

  private static final int TICKS_PER_FAILOVER_TIMEOUT = 4;
  private static final int TICKS_TO_PROBE_BUSY = 2;
  private static final int TICKS_TO_PROBE_IDLE = 10;

  /**
   * The connection's flow control window. It is much larger than a stream's window, so that a
   * paused stream does not stall the others.
   */
  private static final int WINDOW_BYTES = 64 << 20;

  /**
   * The connection is retired after this many exchanges, because an HTTP/2 client has only 2^30
   * stream IDs per connection.
   */
  private static final int MAX_EXCHANGES = 1 << 29;

  /** A watch that every member rejects, because its range is empty. */
  private static final WatchRequest EMPTY_WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(
              WatchCreateRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("b"))
                  .setRangeEnd(ByteString.copyFromUtf8("a")))
          .build();

  final Endpoint endpoint;
  final ClientLoop loop;

  /** When the member last served a call that needs a leader. */
  long lastServedNs;

  /** Whether this is a full read replica, which the client leaves even though it serves reads. */
  boolean rejectsWrites;

  private final long tickNs;
  private final HttpClientConnection http;
  private final GrpcClient grpc;
  private final GrpcClient unlimitedGrpc;
  private final Set<Exchange<?, ?>> exchanges = new LinkedHashSet<>();
  private final Promise<Throwable> retired = Promise.promise();
  private final Promise<Void> closed = Promise.promise();
  private final Promise<String> region = Promise.promise();
  private @Nullable Throwable lastError;
  private Runnable cancelTick;
  private long clusterId;
  private int exchangesStarted;
  private int idleTicks;

  /** The ticks since the unanswered probe was sent, or -1 if no probe is pending. */
  private int ticksSinceProbe = -1;

  Connection(
      ClientLoop loop, ClientSettings settings, Endpoint endpoint, HttpClientConnection http) {
    this.loop = loop;
    this.endpoint = endpoint;
    this.http = http;
    tickNs = settings.failoverTimeoutNs / TICKS_PER_FAILOVER_TIMEOUT;
    lastServedNs = System.nanoTime();
    grpc = VertxInternals.newGrpcClient(loop.vertx, http, settings.maxResponseBytes);
    unlimitedGrpc = VertxInternals.newGrpcClient(loop.vertx, http, Integer.MAX_VALUE);
    cancelTick = loop.schedule(tickNs, this::tick);
    http.setWindowSize(WINDOW_BYTES);
    http.exceptionHandler(error -> lastError = error);
    http.goAwayHandler(goAway -> retire(new IOException("the member is closing the connection")));
    VertxInternals.instrument(
        http,
        () -> {
          idleTicks = 0;
          ticksSinceProbe = -1;
        },
        () -> loop.execute(() -> abort(closeCause())));
  }

  /** Returns a future that completes with the cause when the connection stops accepting calls. */
  Future<Throwable> retired() {
    return retired.future();
  }

  Future<Void> closed() {
    return closed.future();
  }

  /**
   * Returns a future for the member's region, which is empty if it has none. The future completes
   * just before the connection's first response message is delivered.
   */
  Future<String> region() {
    return region.future();
  }

  void onRegionHeader(@Nullable String value) {
    region.tryComplete(value != null && Regions.isValidName(value) ? value : "");
  }

  /** Returns whether the other end is known to be a member, and not an HTTP/2 proxy. */
  boolean isDirect() {
    return http.remoteSettings() instanceof Http2Settings remote
        && remote.get(DirectConnection.SETTING) != null;
  }

  /** Returns why the connection closed, as far as is known. */
  Throwable closeCause() {
    return lastError == null ? new IOException("the connection was closed") : lastError;
  }

  /**
   * Fetches the {@link #clusterId}. The response to an invalid watch request contains the ID and
   * needs neither credentials nor a leader, so the client can check the cluster before it sends a
   * write or its token.
   */
  Future<Void> fetchClusterId() {
    Promise<Void> identified = Promise.promise();
    Exchange<WatchRequest, WatchResponse> exchange =
        start(
            Rpc.WATCH.as(Rpc.Kind.LOCAL),
            null,
            "",
            new Exchange.Observer<>() {
              @Override
              public void onMessage(WatchResponse rejection) {
                clusterId = rejection.getHeader().getClusterId();
                identified.tryComplete();
              }

              @Override
              public void onEnd(@Nullable Throwable failure, boolean sent) {
                identified.tryFail(failure == null ? closeCause() : failure);
              }
            });
    exchange.send(EMPTY_WATCH);
    return identified.future().andThen(done -> exchange.cancel());
  }

  /**
   * Returns the cluster ID, or 0 until {@link #fetchClusterId} has succeeded. It may stay 0 behind
   * etcd's gRPC proxy.
   */
  long clusterId() {
    return clusterId;
  }

  /** Makes a single attempt at a call, without a timeout. */
  <Q extends MessageLite, R extends MessageLite> Future<R> call(
      Rpc<Q, R> rpc, Q request, String token) {
    Promise<R> response = Promise.promise();
    start(
        rpc,
        request,
        token,
        new Exchange.Observer<>() {
          @Override
          public void onMessage(R message) {
            response.tryComplete(message);
          }

          @Override
          public void onEnd(@Nullable Throwable failure, boolean sent) {
            response.tryFail(failure == null ? closeCause() : failure);
          }
        });
    return response.future();
  }

  /**
   * Starts an exchange. The observer may be called before this method returns.
   *
   * @param request the single request, or null for a stream of requests
   * @param token the auth token, or empty for none
   */
  <Q extends MessageLite, R extends MessageLite> Exchange<Q, R> start(
      Rpc<Q, R> rpc, @Nullable Q request, String token, Exchange.Observer<R> observer) {
    Exchange<Q, R> exchange = new Exchange<>(this, rpc, observer);
    exchanges.add(exchange);
    if (closed().isComplete()) {
      exchange.abort(closeCause());
      return exchange;
    }
    exchange.open(rpc == Rpc.SHARED_WATCH ? unlimitedGrpc : grpc, request, token);
    if (++exchangesStarted == MAX_EXCHANGES) {
      loop.execute(() -> retire(new IOException("the connection has run out of stream IDs")));
    }
    return exchange;
  }

  void onEnded(Exchange<?, ?> exchange) {
    exchanges.remove(exchange);
    if (exchanges.isEmpty() && retired().isComplete()) {
      loop.execute(() -> abort(retired().result()));
    }
  }

  /** Stops accepting calls, and closes the connection once those in flight have ended. */
  void retire(Throwable cause) {
    if (retired.tryComplete(cause)) {
      abortEach(cause, Exchange.AbortPolicy.WHEN_RETIRED);
      if (exchanges.isEmpty()) {
        abort(cause);
      }
    }
  }

  /** Closes the connection and fails all of its exchanges. */
  void abort(Throwable cause) {
    if (closed.tryComplete()) {
      cancelTick.run();
      retired.tryComplete(cause);
      abortEach(cause, Exchange.AbortPolicy.WHEN_CLOSED);
      VertxInternals.abort(http);
    }
  }

  private void abortEach(Throwable cause, Exchange.AbortPolicy event) {
    for (Exchange<?, ?> exchange : List.copyOf(exchanges)) {
      if (exchange.abortPolicy().compareTo(event) <= 0) {
        exchange.abort(cause);
      }
    }
  }

  private void tick() {
    cancelTick = loop.schedule(tickNs, this::tick);
    idleTicks++;
    if (ticksSinceProbe >= 0) {
      if (++ticksSinceProbe >= TICKS_PER_FAILOVER_TIMEOUT) {
        Throwable cause = new TimeoutException("the member stopped responding");
        retire(cause);
        abortEach(cause, Exchange.AbortPolicy.WHEN_UNRESPONSIVE);
      }
    } else if (idleTicks >= TICKS_TO_PROBE_BUSY
        && !exchanges.isEmpty()
        && (idleTicks >= TICKS_TO_PROBE_IDLE || exchanges.stream().anyMatch(Exchange::isUnary))) {
      ticksSinceProbe = 0;
      start(Rpc.HEALTH, HealthCheckRequest.getDefaultInstance(), "", Exchange.noOpObserver());
    }
  }
}

package io.mooring.net.http;

import io.mooring.net.grpc.CallDispatcher;
import io.mooring.net.grpc.ClientIdentities;
import io.mooring.net.http2.ServerConnection;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Shuts down one event loop's HTTP/2 connections a few at a time, so that the remaining endpoints
 * do not get all TLS handshakes, logins and watches at once. A connection is served as usual until
 * its turn. It then gets a GOAWAY, and its watches and keepalive streams end, because most clients
 * would leave them on the old connection. Confined to that event loop.
 */
final class GradualShutdown {

  /** When the remaining connections are aborted. Docker kills a process after 10 s. */
  static final long DEADLINE_MS = 8_000;

  /** Leaves the last connections 3 s to finish their calls. */
  private static final long MAX_DURATION_MS = 5_000;

  /** 500 connections per second across all event loops, unless that would take too long. */
  private static final long INTERVAL_MS = 2;

  private static final long TICK_MS = 25;

  private final Vertx vertx;
  private final CallDispatcher calls;
  private final List<ServerConnection> connections;
  private final Promise<Void> done;
  private final long durationMs;
  private final long startNs = System.nanoTime();
  private int next;

  GradualShutdown(
      Vertx vertx,
      CallDispatcher calls,
      Collection<ServerConnection> connections,
      int loopCount,
      Promise<Void> done) {
    this.vertx = vertx;
    this.calls = calls;
    this.connections = List.copyOf(connections);
    this.done = done;
    this.durationMs = durationMs(connections.size() * loopCount);
  }

  static long durationMs(int connectionCount) {
    return Math.min(MAX_DURATION_MS, INTERVAL_MS * connectionCount);
  }

  /** Shuts down the connections that are due, and schedules itself for the others. */
  void run() {
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
    long due =
        elapsedMs >= durationMs ? connections.size() : connections.size() * elapsedMs / durationMs;
    Set<Long> ids = new HashSet<>();
    for (; next < due; next++) {
      ServerConnection connection = connections.get(next);
      connection.shutDown();
      ids.add(ClientIdentities.of(connection.channel()).connectionId());
    }
    calls.endStreams(ids);
    if (next == connections.size()) {
      done.complete();
    } else {
      vertx.setTimer(TICK_MS, id -> run());
    }
  }
}

package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.error.Code;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.bench.load.RegistryShape.Style;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.ResponseListener;
import io.mooring.loadclient.Waits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One client's connections to a cluster. A channel that imitates etcd's Go client has one
 * connection per server. Any other channel has a single connection, and fails over to the next
 * server if that connection is lost. Confined to one event loop.
 */
final class ClientChannel {

  private static final int RETRY_MS = 20;
  private static final int DRAIN_SECONDS = 3;

  private final GrpcConnector connector;
  private final EventLoop loop;
  private final List<Endpoint> endpoints;
  private final Style style;
  private final List<Slot> slots = new ArrayList<>();
  private int nextSlot;
  private boolean closed;
  private String lastFailure = "";
  private String lastRejection = "";
  private long rejections;

  /** Holds one connection, and reopens it on demand. */
  private final class Slot {
    int server;
    @Nullable GrpcConnection connection;
    @Nullable CompletableFuture<GrpcConnection> opening;

    Slot(int server) {
      this.server = server;
    }

    CompletableFuture<GrpcConnection> connect() {
      if (opening != null) {
        return opening;
      }
      Endpoint next =
          endpoints.get(Math.floorMod(style == Style.GO ? server : server++, endpoints.size()));
      CompletableFuture<GrpcConnection> result = new CompletableFuture<>();
      opening = result;
      var _ =
          connector
              .connect(loop, next)
              .whenCompleteAsync(
                  (opened, cause) -> {
                    opening = null;
                    connection = opened;
                    if (opened == null) {
                      result.completeExceptionally(cause);
                      return;
                    }
                    if (closed) {
                      opened.close();
                    } else if (style == Style.GO) {
                      opened.pingAfterData();
                    }
                    result.complete(opened);
                  },
                  loop);
      return result;
    }

    boolean isOpen() {
      return connection != null && connection.failureReason() == null;
    }

    void close() {
      if (connection != null) {
        connection.close();
        connection = null;
      }
    }
  }

  /**
   * Creates a channel with a single connection, which is not open yet.
   *
   * @param number selects the first server, so that channels spread evenly across the servers
   */
  ClientChannel(GrpcConnector connector, EventLoop loop, List<Endpoint> endpoints, int number) {
    this(connector, loop, endpoints, number, Style.BATCHED);
  }

  /** Creates a channel that imitates a client library. */
  ClientChannel(
      GrpcConnector connector, EventLoop loop, List<Endpoint> endpoints, int number, Style style) {
    this.connector = connector;
    this.loop = loop;
    this.endpoints = endpoints;
    this.style = style;
    for (int i = 0; i < (style == Style.GO ? endpoints.size() : 1); i++) {
      slots.add(new Slot(number + i));
    }
  }

  /** Opens the connections. */
  CompletableFuture<Void> connect() {
    return Waits.all(slots.stream().map(Slot::connect).toList());
  }

  /** Closes the connections, and opens new ones. */
  void reconnect() {
    slots.forEach(Slot::close);
    var _ = connect();
  }

  /**
   * Moves to another server, as a load balancer would. Calls in flight get a grace period to
   * finish.
   */
  void moveTo(int server) {
    Slot slot = slots.get(0);
    @Nullable GrpcConnection old = slot.connection;
    slot.server = server;
    var _ = slot.connect();
    if (old != null) {
      var _ = loop.schedule(old::close, DRAIN_SECONDS, TimeUnit.SECONDS);
    }
  }

  /**
   * Returns the connection for the next call, or null if none is open. Starts reopening each lost
   * connection that it finds along the way.
   */
  @Nullable GrpcConnection nextConnection() {
    for (int i = 0; i < slots.size() && !closed; i++) {
      Slot slot = slots.get(nextSlot);
      nextSlot = nextSlot + 1 == slots.size() ? 0 : nextSlot + 1;
      if (slot.isOpen()) {
        return slot.connection;
      }
      var _ = slot.connect();
    }
    return null;
  }

  /**
   * Retries a call, on any server, until it succeeds.
   *
   * @param request the encoded message, which is not released
   * @param onSuccess runs when the call has succeeded
   */
  void callUntilSuccess(String path, ByteBuf request, Runnable onSuccess) {
    @Nullable GrpcConnection connection = nextConnection();
    if (connection == null) {
      retry(() -> callUntilSuccess(path, request, onSuccess));
      return;
    }
    connection.call(
        path,
        request,
        (status, reason) -> {
          // These lease errors mean that an earlier attempt succeeded but its response was lost.
          if (status == ResponseListener.OK
              || reason.matches(".*lease (already exists|not found).*")) {
            onSuccess.run();
          } else {
            lastFailure = reason;
            if (status == Code.RESOURCE_EXHAUSTED.number()) {
              lastRejection = reason;
              rejections++;
            }
            retry(() -> callUntilSuccess(path, request, onSuccess));
          }
        });
  }

  /**
   * Like {@link #callUntilSuccess}, but returns a future. The request is sent by the next {@link
   * #flush}.
   */
  CompletableFuture<Void> call(String path, MessageLite request) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    callUntilSuccess(
        path, Unpooled.wrappedBuffer(request.toByteArray()), () -> done.complete(null));
    return done;
  }

  /** Like {@link #call}, but also flushes. */
  CompletableFuture<Void> send(String path, MessageLite request) {
    CompletableFuture<Void> done = call(path, request);
    flush();
    return done;
  }

  /** Reads one key (linearizable). */
  CompletableFuture<Void> get(ByteString key) {
    return send("/etcdserverpb.KV/Range", RangeRequest.newBuilder().setKey(key).build());
  }

  /** Reads all keys under a prefix (linearizable). */
  CompletableFuture<Void> list(String prefix) {
    return send(
        "/etcdserverpb.KV/Range",
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(ResumingWatcher.rangeEnd(prefix))
            .build());
  }

  /**
   * Runs a task after a short delay, and flushes. If no connection is open, the delay starts only
   * when the current connection attempt finishes, because thousands of polling clients would
   * saturate the load generator's core.
   */
  void retry(Runnable task) {
    Runnable attempt =
        () -> {
          if (!closed) {
            task.run();
            flush();
          }
        };
    @Nullable CompletableFuture<?> opening = slots.get(nextSlot).opening;
    if (opening == null || slots.stream().anyMatch(Slot::isOpen)) {
      opening = CompletableFuture.completedFuture(null);
    }
    var _ =
        opening.whenComplete((open, cause) -> {
          var _ = loop.schedule(attempt, RETRY_MS, TimeUnit.MILLISECONDS);
        });
  }

  /** Returns the error of the most recent failed call; empty if none has failed. */
  String lastFailure() {
    return lastFailure;
  }

  /**
   * Returns the number of calls that a member rejected for lack of space or because of overload.
   */
  long rejections() {
    return rejections;
  }

  /** Returns the reason for the most recent rejection; empty if there was none. */
  String lastRejection() {
    return lastRejection;
  }

  /** Writes the buffered requests. */
  void flush() {
    for (int i = 0; i < slots.size(); i++) {
      @Nullable GrpcConnection connection = slots.get(i).connection;
      if (connection != null) {
        connection.flush();
      }
    }
  }

  void close() {
    closed = true;
    slots.forEach(Slot::close);
  }
}

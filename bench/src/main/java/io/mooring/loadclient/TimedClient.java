package io.mooring.loadclient;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A blocking gRPC client for one thread, which measures the latency of its calls. Timestamps are
 * taken on the event loop, so they exclude thread handoffs and the decoding of responses.
 */
public final class TimedClient implements AutoCloseable {

  private static final int TIMEOUT_SECONDS = 120;

  private final EventLoop loop;
  private final GrpcConnection connection;
  private volatile long sentNs;
  private long receivedNs;

  /** Either a message or the end of a stream, with its error if it failed. */
  private record Arrival(@Nullable ByteString message, @Nullable String error, long atNs) {}

  /** Opens one connection. */
  public TimedClient(GrpcConnector connector, Endpoint server) throws IOException {
    loop = connector.nextLoop();
    connection = Waits.await(connector.connect(loop, server), TIMEOUT_SECONDS);
  }

  /** Returns the time from the last request to the most recently read response. */
  public long latencyNs() {
    return receivedNs - sentNs;
  }

  /** Sends this authentication token with later calls; null for none. */
  public void setToken(@Nullable String token) {
    loop.execute(() -> connection.setToken(token));
  }

  /**
   * Makes a call and waits for it to complete.
   *
   * @return the last response
   * @throws IOException if the call fails
   */
  public ByteString call(String path, MessageLite request) throws IOException {
    try (Stream stream = new Stream(path)) {
      stream.send(request, /* last= */ true);
      ByteString last = stream.next();
      for (ByteString next = stream.poll(); next != null; next = stream.poll()) {
        last = next;
      }
      return last;
    }
  }

  /** Returns a stream that opens with its first request. */
  public Stream stream(String path) {
    return new Stream(path);
  }

  @Override
  public void close() {
    loop.execute(connection::close);
  }

  /** One call. Closing it cancels the call unless it has ended. */
  public final class Stream implements AutoCloseable {
    private final String path;
    private final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();

    /** Confined to the event loop. */
    private GrpcConnection.@Nullable Call call;

    private Stream(String path) {
      this.path = path;
    }

    /** Sends a request; {@code last} half-closes the stream. */
    public void send(MessageLite request, boolean last) {
      ByteBuf body = Unpooled.wrappedBuffer(request.toByteArray());
      loop.execute(() -> {
        sentNs = System.nanoTime();
        if (call == null) {
          call = connection.open(path, new Receiver());
        }
        call.send(body, last);
        connection.flush();
      });
    }

    /**
     * Waits for the next response.
     *
     * @throws IOException if the stream ends first
     */
    public ByteString next() throws IOException {
      ByteString message = poll();
      if (message == null) {
        throw new IOException(path + " ended without the expected response");
      }
      return message;
    }

    /** Like {@link #next}, but returns null if the stream ends successfully. */
    public @Nullable ByteString poll() throws IOException {
      Arrival arrival;
      try {
        arrival = arrivals.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        throw new IOException("interrupted", e);
      }
      if (arrival == null) {
        throw new IOException(path + " did not respond within " + TIMEOUT_SECONDS + " s");
      }
      if (arrival.error() != null) {
        throw new IOException(path + " failed: " + arrival.error());
      }
      receivedNs = arrival.atNs();
      return arrival.message();
    }

    @Override
    public void close() {
      loop.execute(() -> {
        if (call != null) {
          call.cancel();
          connection.flush();
        }
      });
    }

    private final class Receiver implements ResponseListener {
      @Override
      public void onMessage(ByteBuf message) {
        long nowNs = System.nanoTime();
        arrivals.add(new Arrival(ByteString.copyFrom(message.nioBuffer()), null, nowNs));
      }

      @Override
      public void onEnd(int status, String reason) {
        String error = status == OK ? null : reason + " (gRPC status " + status + ")";
        arrivals.add(new Arrival(null, error, System.nanoTime()));
      }
    }
  }
}

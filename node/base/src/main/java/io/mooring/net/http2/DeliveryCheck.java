package io.mooring.net.http2;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects when a client has read everything written to it. Megabytes can be buffered in sockets and
 * proxies. If the server closes the connection too early, the client's next window update triggers
 * a TCP reset and that data is lost.
 *
 * <p>A ping acknowledgment confirms delivery. Some clients, such as frozen ones, never send it, and
 * must not delay every shutdown. The wait is therefore limited to the time that a slow client would
 * need to read the recent writes.
 */
final class DeliveryCheck {

  /** The wait when little has been written to the client. */
  static final long MIN_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(150);

  private static final long MAX_WAIT_NS =
      TimeUnit.SECONDS.toNanos(ServerConnection.SHUTDOWN_SECONDS);

  /** A slow client is assumed to read 100 kB per second. */
  private static final long NS_PER_BYTE = 10_000;

  private final EventExecutor executor;

  /** The time by which a slow client will have read everything. */
  private long readByNs;

  /** The payload of the last ping. Keepalive pings use 0. */
  private long pingData;

  private @Nullable Runnable onDelivered;
  private @Nullable Future<?> timer;

  DeliveryCheck(EventExecutor executor) {
    this.executor = executor;
    this.readByNs = executor.ticker().nanoTime();
  }

  /** Counts one write to the socket. */
  void onWritten(int bytes) {
    long nowNs = executor.ticker().nanoTime();
    readByNs = nowNs + Math.min(MAX_WAIT_NS, Math.max(0, readByNs - nowNs) + bytes * NS_PER_BYTE);
  }

  /**
   * Writes a ping, and runs {@code action} when it is acknowledged or the wait expires.
   *
   * @param maxWaitNs the maximum wait
   */
  void begin(FrameWriter frames, long maxWaitNs, Runnable action) {
    frames.writePing(++pingData, false);
    onDelivered = action;
    long waitNs = MIN_WAIT_NS + Math.max(0, readByNs - executor.ticker().nanoTime());
    timer = executor.schedule(this::finish, Math.min(waitNs, maxWaitNs), TimeUnit.NANOSECONDS);
  }

  /** Handles the client's acknowledgment of any ping. */
  void onPingAck(long data) {
    if (data == pingData) {
      finish();
    }
  }

  /** Drops the action, because the connection is closing. */
  void cancel() {
    onDelivered = null;
    if (timer != null) {
      timer.cancel(false);
    }
  }

  private void finish() {
    Runnable action = onDelivered;
    cancel();
    if (action != null) {
      action.run();
    }
  }
}

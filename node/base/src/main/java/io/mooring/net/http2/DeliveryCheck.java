package io.mooring.net.http2;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds out when a client has read all that was written to it. Megabytes can wait in the buffers of
 * sockets and proxies. If the server closes meanwhile, the client's next window update resets the
 * TCP connection, and they are lost.
 *
 * <p>The proof is the answer to a ping. Some clients never send it, such as a frozen one, and must
 * not delay every stop. So the wait is only as long as a slow client needs for the recent writes.
 */
final class DeliveryCheck {

  /** The wait for a client to which little has been written. */
  static final long MIN_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(150);

  private static final long MAX_WAIT_NS =
      TimeUnit.SECONDS.toNanos(ServerConnection.SHUTDOWN_SECONDS);

  /** A slow client reads 100 kB a second. */
  private static final long NS_PER_BYTE = 10_000;

  private final EventExecutor executor;

  /** When a slow client has read everything. */
  private long readByNs;

  /** Payload of the last ping; those of the keepalive have 0. */
  private long pingData;

  private @Nullable Runnable then;
  private @Nullable Future<?> timer;

  DeliveryCheck(EventExecutor executor) {
    this.executor = executor;
    this.readByNs = executor.ticker().nanoTime();
  }

  /** Counts one write to the socket. */
  void written(int bytes) {
    long nowNs = executor.ticker().nanoTime();
    readByNs = nowNs + Math.min(MAX_WAIT_NS, Math.max(0, readByNs - nowNs) + bytes * NS_PER_BYTE);
  }

  /**
   * Adds a ping to the frames, and runs an action at its answer or when waiting is pointless.
   *
   * @param limitNs the longest wait
   */
  void begin(FrameWriter frames, long limitNs, Runnable action) {
    frames.ping(++pingData, false);
    then = action;
    long waitNs = MIN_WAIT_NS + Math.max(0, readByNs - executor.ticker().nanoTime());
    timer = executor.schedule(this::finish, Math.min(waitNs, limitNs), TimeUnit.NANOSECONDS);
  }

  /** Takes the client's answer to any ping. */
  void acknowledged(long data) {
    if (data == pingData) {
      finish();
    }
  }

  /** Drops the action, because the connection is closing. */
  void cancel() {
    then = null;
    if (timer != null) {
      timer.cancel(false);
    }
  }

  private void finish() {
    Runnable action = then;
    cancel();
    if (action != null) {
      action.run();
    }
  }
}

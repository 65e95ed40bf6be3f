package io.mooring.net.tls;

import io.mooring.base.Limits;
import io.mooring.base.ParseFailure;
import io.mooring.base.Resources;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the concurrent TLS handshakes on a group of a member's listeners, and logs handshake
 * failures. Thread-safe.
 *
 * <p>A handshake takes a few milliseconds of CPU time. If thousands of clients connect at once and
 * all are served concurrently, none finishes within the ten-second timeout, they all retry, and the
 * overload never ends. We therefore admit only as many as can finish, and close additional
 * connections immediately. However, a handshake that has been pending for a long time must be
 * waiting for its client. It is evicted to make room for a new one, so that clients that never
 * finish cannot lock out others.
 */
public final class HandshakeLimit {

  private static final Logger LOG = LoggerFactory.getLogger(HandshakeLimit.class);

  /**
   * A handshake counts as stalled after this time, which is long enough for a full set of
   * concurrently admitted handshakes to finish.
   */
  private static final long STALL_THRESHOLD_NS = TimeUnit.SECONDS.toNanos(5);

  private final int limit;
  private final long stallThresholdNs;
  private final AtomicLong sequence = new AtomicLong();
  private final AtomicInteger count = new AtomicInteger();
  private final ConcurrentSkipListMap<Long, Handshake> pending = new ConcurrentSkipListMap<>();

  private record Handshake(Channel connection, long startedNs) {}

  /**
   * Creates a limit.
   *
   * @param limit the maximum number of concurrent handshakes, at least 1
   * @param stallThresholdNs the time after which a handshake is assumed to be waiting for its
   *     client
   */
  HandshakeLimit(int limit, long stallThresholdNs) {
    this.limit = limit;
    this.stallThresholdNs = stallThresholdNs;
  }

  /** Returns a limit scaled to the member's processor count. */
  public static HandshakeLimit ofProcessors(Resources resources) {
    return new HandshakeLimit(
        Limits.HANDSHAKES_PER_PROCESSOR * resources.processors(), STALL_THRESHOLD_NS);
  }

  /** Returns the number of handshakes in progress. */
  int pendingCount() {
    return count.get();
  }

  /**
   * Admits or closes a new connection that is starting its handshake. Called on the connection's
   * event loop.
   */
  public void onHandshakeStarted(Channel connection, SslHandler tls) {
    long nowNs = System.nanoTime();
    if (count.get() >= limit && !closeStalled(nowNs)) {
      close(connection, "too many concurrent TLS handshakes; closed the connection from {}");
      return;
    }
    long number = sequence.incrementAndGet();
    pending.put(number, new Handshake(connection, nowNs));
    count.incrementAndGet();
    tls.handshakeFuture()
        .addListener((Future<Channel> handshake) -> {
          if (pending.remove(number) != null) {
            count.decrementAndGet();
          }
          if (!handshake.isSuccess()) {
            logFailure(connection, handshake.cause());
          }
        });
  }

  /** Closes the oldest handshake if it has stalled, and returns whether it did. */
  private boolean closeStalled(long nowNs) {
    Map.Entry<Long, Handshake> oldest = pending.firstEntry();
    if (oldest == null
        || nowNs - oldest.getValue().startedNs < stallThresholdNs
        || pending.remove(oldest.getKey()) == null) {
      return false;
    }
    count.decrementAndGet();
    close(
        oldest.getValue().connection,
        "too many stalled TLS handshakes; closed the connection from {}");
    return true;
  }

  private void close(Channel connection, String message) {
    LOG.warn(message, connection.remoteAddress());
    var _ = connection.close();
  }

  /**
   * Logs a failed handshake. Connections that merely close, such as load balancer checks, don't
   * merit a warning.
   */
  private void logFailure(Channel connection, Throwable cause) {
    if (!TlsFailures.isTlsError(cause)) {
      LOG.debug(
          "TLS handshake with {} did not complete: {}",
          connection.remoteAddress(),
          ParseFailure.describeConnectionFailure(cause));
    } else {
      LOG.warn(
          "TLS handshake with {} failed: {}",
          connection.remoteAddress(),
          TlsFailures.reason(cause));
    }
  }
}

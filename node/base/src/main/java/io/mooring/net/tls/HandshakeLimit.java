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
 * Limits the TLS handshakes that are in progress on some listeners of a member, and logs why some
 * fail. Any thread.
 *
 * <p>A handshake takes a few milliseconds of computing. If thousands of clients connect at once and
 * all of them are served at the same time, none finishes within its ten seconds, all try again, and
 * it never ends. So only as many are admitted as can finish, and further connections are closed at
 * once. One that has been admitted for long, though, waits for its client; it makes room for a new
 * one, so that clients which never finish cannot keep others out.
 */
public final class HandshakeLimit {

  private static final Logger LOG = LoggerFactory.getLogger(HandshakeLimit.class);

  /** All that were admitted at the same time have finished by then. */
  private static final long STALLED_NS = TimeUnit.SECONDS.toNanos(5);

  private final int limit;
  private final long stalledNs;
  private final AtomicLong sequence = new AtomicLong();
  private final AtomicInteger count = new AtomicInteger();
  private final ConcurrentSkipListMap<Long, Handshake> unfinished = new ConcurrentSkipListMap<>();

  private record Handshake(Channel connection, long startedNs) {}

  /**
   * Creates a limit.
   *
   * @param limit handshakes that may be in progress, at least 1
   * @param stalledNs time after which a handshake must be waiting for its client
   */
  HandshakeLimit(int limit, long stalledNs) {
    this.limit = limit;
    this.stalledNs = stalledNs;
  }

  /** Returns a limit for the processors of a member. */
  public static HandshakeLimit ofProcessors(Resources resources) {
    return new HandshakeLimit(Limits.HANDSHAKES_PER_PROCESSOR * resources.processors(), STALLED_NS);
  }

  /** Handshakes in progress. */
  int unfinished() {
    return count.get();
  }

  /** Admits or closes a new connection that begins with a handshake. Called on its event loop. */
  public void started(Channel connection, SslHandler tls) {
    long nowNs = System.nanoTime();
    if (count.get() >= limit && !closeStalled(nowNs)) {
      close(connection, "too many concurrent TLS handshakes; closed the connection from {}");
      return;
    }
    long number = sequence.incrementAndGet();
    unfinished.put(number, new Handshake(connection, nowNs));
    count.incrementAndGet();
    tls.handshakeFuture()
        .addListener(
            (Future<Channel> handshake) -> {
              if (unfinished.remove(number) != null) {
                count.decrementAndGet();
              }
              if (!handshake.isSuccess()) {
                report(connection, handshake.cause());
              }
            });
  }

  /** Closes the oldest handshake if it waits for its client. */
  private boolean closeStalled(long nowNs) {
    Map.Entry<Long, Handshake> oldest = unfinished.firstEntry();
    if (oldest == null
        || nowNs - oldest.getValue().startedNs < stalledNs
        || unfinished.remove(oldest.getKey()) == null) {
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
    var unused = connection.close();
  }

  /** Connections that only end, such as the checks of a load balancer, are not worth a warning. */
  private void report(Channel connection, Throwable cause) {
    if (!TlsFailures.isFault(cause)) {
      LOG.debug(
          "TLS handshake with {} did not complete: {}",
          connection.remoteAddress(),
          ParseFailure.ofConnection(cause));
    } else {
      LOG.warn(
          "TLS handshake with {} failed: {}",
          connection.remoteAddress(),
          TlsFailures.reason(cause));
    }
  }
}

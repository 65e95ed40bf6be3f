package io.mooring.net.http2;

import io.netty.util.concurrent.Ticker;
import java.util.concurrent.TimeUnit;

/**
 * Detects that an overloaded server reads a connection's requests only after the client has given
 * up on them (O15). Their retries then keep the backlog in the socket buffers growing, and no
 * response arrives in time again, even if the server rejects every request.
 *
 * <p>A request's timeout does not show how long it has waited in those buffers. But its
 * cancellation waits there too, and so arrives after the server has responded.
 *
 * <p>Confined to the connection's event loop.
 */
final class BacklogDetector {

  /** An interval lasts for a multiple of this many requests, and for at least a second. */
  static final int INTERVAL_REQUESTS = 1_024;

  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** Overload means that more than 1/16 of the requests are rejected. */
  private static final int REJECTION_DIVISOR = 16;

  private final Ticker clock;

  /** One bad interval is tolerated, because a pause of the client or the server causes one. */
  private boolean wasBehind;

  // The current interval.
  private long beganNs;
  private long requests;
  private long lateCancels;
  private long rejections;

  BacklogDetector(Ticker clock) {
    this.clock = clock;
    this.beganNs = clock.nanoTime();
  }

  void onCancelAfterResponse() {
    lateCancels++;
  }

  void onOverloadRejection() {
    rejections++;
  }

  /** Counts a request, and returns whether the server has been behind for two intervals. */
  boolean onRequest() {
    if (++requests % INTERVAL_REQUESTS != 0 || clock.nanoTime() - beganNs < INTERVAL_NS) {
      return false;
    }
    boolean isBehind = REJECTION_DIVISOR * rejections > requests && 2 * lateCancels > requests;
    boolean persists = isBehind && wasBehind;
    wasBehind = isBehind;
    beganNs = clock.nanoTime();
    requests = 0;
    lateCancels = 0;
    rejections = 0;
    return persists;
  }
}

package io.mooring.net.http2;

/**
 * Decides when to acknowledge the ping that grpc-go uses to estimate bandwidth (its BDP ping).
 *
 * <p>grpc-go sends this ping whenever it receives data and has none outstanding. It counts the
 * bytes received until the acknowledgment, and enlarges its window if they nearly fill it. On a
 * quiet connection, each response therefore costs both sides an extra packet and wakeup, and tells
 * the client nothing. We delay the acknowledgment until the connection has carried enough data to
 * matter. The client has no timeout for this ping. Its keepalive pings have a different payload,
 * and are acknowledged immediately.
 */
final class BandwidthProbe {

  static final long PAYLOAD = 0x02041010_090e0707L;

  /**
   * A delayed acknowledgment is sent after this many data bytes. This is a quarter of the client's
   * initial window, well below the two thirds at which the client enlarges the window.
   */
  static final int ACK_THRESHOLD_BYTES = 16 << 10;

  private boolean ackPending;

  /** Data bytes sent since the last acknowledgment. */
  private long sentBytes;

  /** Handles a ping, and returns whether its acknowledgment must be delayed. */
  boolean shouldDelayAck(long payload) {
    if (payload != PAYLOAD || ackPending) {
      return false;
    }
    ackPending = sentBytes < ACK_THRESHOLD_BYTES;
    sentBytes = ackPending ? sentBytes : 0;
    return ackPending;
  }

  /**
   * Counts data that is about to be sent, and returns whether a delayed acknowledgment must be sent
   * first.
   */
  boolean shouldAckBefore(int bytes) {
    sentBytes += bytes;
    if (!ackPending || sentBytes < ACK_THRESHOLD_BYTES) {
      return false;
    }
    ackPending = false;
    sentBytes = bytes;
    return true;
  }
}

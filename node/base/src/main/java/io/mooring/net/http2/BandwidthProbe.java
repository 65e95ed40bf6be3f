package io.mooring.net.http2;

/**
 * Decides when to acknowledge the ping with which grpc-go estimates the bandwidth.
 *
 * <p>That client sends one after any data, unless its last is still open. It counts the bytes until
 * the acknowledgement, and enlarges its window if they nearly fill it. So on a quiet connection
 * each reply costs both sides one more packet and wake-up, and tells the client nothing. The
 * acknowledgement therefore waits until the connection has carried enough data to matter. The
 * client has no timeout for it; its keepalive pings have another payload, and are acknowledged at
 * once.
 */
final class BandwidthProbe {

  static final long PAYLOAD = 0x02041010_090e0707L;

  /** A quarter of the client's first window, which grows when two thirds of it are used. */
  static final int DUE_BYTES = 16 << 10;

  private boolean open;

  /** Data since the last acknowledgement. */
  private long sentBytes;

  /** Takes a ping, and returns whether its acknowledgement has to wait. */
  boolean holds(long payload) {
    if (payload != PAYLOAD || open) {
      return false;
    }
    open = sentBytes < DUE_BYTES;
    sentBytes = open ? sentBytes : 0;
    return open;
  }

  /**
   * Counts data that is about to be sent, and returns whether an acknowledgement goes before it.
   */
  boolean releasedBy(int bytes) {
    sentBytes += bytes;
    if (!open || sentBytes < DUE_BYTES) {
      return false;
    }
    open = false;
    sentBytes = bytes;
    return true;
  }
}

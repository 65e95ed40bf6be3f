package io.mooring.net.http2;

/**
 * The flow-control window for a stream or a whole connection: how many bytes the client may still
 * send. The window shrinks as bytes arrive, and grows as the server consumes them.
 *
 * <p>Each update costs a frame, so it is deferred until it would at least double the remaining
 * window. With a 64 KiB window, the client receives one update per 32 KiB.
 */
final class ReceiveWindow {
  /** The window as the client sees it. */
  private int remainingBytes;

  /** The increment for the next update. Negative after the window has been reduced. */
  private int creditBytes;

  ReceiveWindow(int bytes) {
    remainingBytes = bytes;
  }

  /**
   * Accounts for received bytes. Returns the remaining window, which is negative if they exceeded
   * it.
   */
  int debit(int bytes) {
    remainingBytes -= bytes;
    return remainingBytes;
  }

  /**
   * Credits consumed bytes to the window, or resizes it.
   *
   * @return the window increment that the caller must send now, or 0 for none
   */
  int credit(int bytes) {
    creditBytes += bytes;
    if (creditBytes <= 0 || creditBytes < remainingBytes) {
      return 0;
    }
    int update = creditBytes;
    remainingBytes += update;
    creditBytes = 0;
    return update;
  }
}

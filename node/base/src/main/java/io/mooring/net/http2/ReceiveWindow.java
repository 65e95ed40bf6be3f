package io.mooring.net.http2;

/**
 * How many bytes a client may still send, on one stream or on a whole connection. Bytes leave the
 * window when they arrive, and return when the server has consumed them.
 *
 * <p>An update costs a frame, so it waits until it at least doubles the window: with a window of 64
 * KiB, the client gets one for every 32 KiB.
 */
final class ReceiveWindow {
  /** The window as the client knows it. */
  private int openBytes;

  /** What the next update adds; negative after the window was made smaller. */
  private int creditBytes;

  ReceiveWindow(int bytes) {
    openBytes = bytes;
  }

  /** Takes bytes that have arrived; returns what is left, which is negative if they did not fit. */
  int take(int bytes) {
    openBytes -= bytes;
    return openBytes;
  }

  /**
   * Returns consumed bytes, or changes the size of the window.
   *
   * @return the update that the caller must send now, or 0
   */
  int give(int bytes) {
    creditBytes += bytes;
    if (creditBytes <= 0 || creditBytes < openBytes) {
      return 0;
    }
    int update = creditBytes;
    openBytes += update;
    creditBytes = 0;
    return update;
  }
}

package io.mooring.watch;

import io.mooring.base.WireBuffer;

/** The outgoing half of a client's watch stream. Confined to the hub's event loop. */
public interface WatchStream {

  /**
   * Returns whether the client is reading too slowly. Control messages may still be written, but
   * events wait in the engine until {@link WatchSession#onDrained} is called.
   */
  boolean isFull();

  /**
   * Returns whether the member has memory for a response with events. If not, the stream stays
   * {@link #isFull} until memory is available.
   */
  default boolean hasMemoryFor(long responseBytes) {
    return true;
  }

  /** Writes an encoded {@code WatchResponse}. Has no effect once the stream has closed. */
  void write(WireBuffer response);

  /** Returns the size of the largest response that {@link #begin} accepts. */
  default int maxResponseBytes() {
    return Integer.MAX_VALUE;
  }

  /**
   * Starts a response that is written in parts, with nothing else in between. By default, the parts
   * are joined in memory.
   */
  default PartialResponse begin(int responseBytes) {
    return new JoinedResponse(this, responseBytes);
  }

  /** A response that is written in parts, and is complete once they add up to its declared size. */
  interface PartialResponse {

    /**
     * Writes the next bytes.
     *
     * @return false if they were dropped for lack of memory, as in {@link #hasMemoryFor}
     */
    boolean tryWrite(WireBuffer part);

    /**
     * Abandons an incomplete response. If the client has already received part of it, the stream
     * closes.
     */
    void abandon();
  }
}

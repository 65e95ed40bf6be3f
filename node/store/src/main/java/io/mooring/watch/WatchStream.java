package io.mooring.watch;

import io.mooring.base.WireBuffer;

/** The outgoing half of a client's watch stream. Confined to the hub's loop. */
public interface WatchStream {

  /**
   * Returns whether the client reads too slowly. Control messages may still be written; events wait
   * in the engine until {@link WatchSession#drained}.
   */
  boolean full();

  /**
   * Returns whether the member has memory for a response with events. If not, the stream is {@link
   * #full} until it has.
   */
  default boolean admits(long responseBytes) {
    return true;
  }

  /** Writes an encoded {@code WatchResponse}; no effect after the stream has closed. */
  void write(WireBuffer response);

  /** Returns the size of the largest response that {@link #begin} accepts. */
  default int maxResponseBytes() {
    return Integer.MAX_VALUE;
  }

  /**
   * Begins a response that is written in parts, with nothing else between them. By default the
   * parts are joined in memory.
   */
  default PartialResponse begin(int responseBytes) {
    return new JoinedResponse(this, responseBytes);
  }

  /** A response that ends with the part that completes its size. */
  interface PartialResponse {

    /**
     * Writes the next bytes.
     *
     * @return false if they were dropped for lack of memory, as in {@link #admits}
     */
    boolean tryWrite(WireBuffer part);

    /** Gives up an incomplete response. The stream closes if the client has got some of it. */
    void abandon();
  }
}

package io.mooring.net.http2;

import io.netty.handler.codec.http2.Http2Exception;

/**
 * Limits the work and memory that the client of a {@link ServerConnection} can cause. A method
 * closes the connection by throwing a connection error.
 */
public interface ConnectionGuard {
  /** Client actions that are allowed, but rate-limited. */
  enum Event {
    /** The client reset a stream before its response began. */
    UNANSWERED_CANCEL,
    /** The server reset a stream because the client violated the protocol. */
    MALFORMED_STREAM,
    /** SETTINGS and PRIORITY frames, and frames that have no effect. */
    CONTROL_FRAME,
    /** Window updates, and frames for closed streams. */
    FLOW_CONTROL_FRAME
  }

  void count(Event event) throws Http2Exception;

  /**
   * Counts a ping from the client.
   *
   * @param hasStream whether any stream is open
   * @param responded whether the client has received headers or data since its last ping
   */
  void onPing(boolean hasStream, boolean responded) throws Http2Exception;

  /** Called when the server begins to close the connection because of {@link BacklogDetector}. */
  void onBacklog();

  /** Returns whether there is memory for one more stream. */
  boolean admitStream(CharSequence path, int openStreams);

  /** Called after a stream closes, with the number of streams still open. */
  void onStreamClosed(int openStreams);
}

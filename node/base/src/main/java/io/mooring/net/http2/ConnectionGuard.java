package io.mooring.net.http2;

import io.netty.handler.codec.http2.Http2Exception;

/**
 * Decides how much work and memory the client of a {@link ServerConnection} may cause. A method
 * ends the connection by throwing a connection error.
 */
public interface ConnectionGuard {
  /** What a client may do, but not too often. */
  enum Event {
    /** The client has reset a stream before its response began. */
    UNANSWERED_CANCEL,
    /** The server has reset a stream because the client broke a rule. */
    MALFORMED_STREAM,
    /** Settings, priorities, and frames without a meaning. */
    CONTROL_FRAME,
    /** Window updates, and frames for streams that have closed. */
    FLOW_CONTROL_FRAME
  }

  /** Counts an event. */
  void count(Event event) throws Http2Exception;

  /**
   * Counts a ping of the client.
   *
   * @param hasStream whether a stream is open
   * @param responded whether the client has got headers or data since the last ping
   */
  void ping(boolean hasStream, boolean responded) throws Http2Exception;

  /** Returns whether there is memory for one more stream than those that are open. */
  boolean admitStream(CharSequence path, int openStreams);

  /** Called when a stream has closed, with the number of those that are left. */
  void streamClosed(int openStreams);
}

package io.mooring.service.call;

import io.mooring.api.error.WireError;
import io.mooring.read.ReplyBuffer;

/**
 * The replies of a streaming call. A {@link RequestHandler} is the other half of the same call.
 *
 * <p>All methods are called on the call's client loop. A stream may close at any moment; calls
 * after that have no effect and never throw.
 *
 * <p>A stream closes once: when the service ends or fails it, when the client cancels it, when its
 * deadline passes, or when the connection breaks. {@link #onClose} runs in all these cases.
 */
public interface ReplyStream {

  /**
   * Whether the client reads more slowly than the service writes. Further messages are buffered in
   * memory, so a service with much to send stops here and continues at {@link #onDrain}.
   */
  boolean full();

  /**
   * Sends a message. All messages of one turn of the loop leave in one flush. The stream takes over
   * the buffer and closes it, even if the stream itself is closed already.
   */
  void send(ReplyBuffer reply);

  /** Whether a message can be sent in parts, so that it never has to be in memory as a whole. */
  default boolean takesParts() {
    return false;
  }

  /**
   * Sends a part of a message, if the stream {@link #takesParts}; otherwise like {@link #send}.
   * Until the message is complete, the stream may only get further parts, or fail.
   *
   * @param messageBytes size of the whole message with its first part, and 0 with the others
   */
  default void sendPart(ReplyBuffer part, int messageBytes) {
    throw new UnsupportedOperationException("this stream takes only whole messages");
  }

  /** Closes the stream at once, and drops the messages that its client has not taken. */
  default void reset() {
    fail(ReplyBuffer.REFUSAL);
  }

  /** Sets what runs each time a {@link #full} stream can take more messages. */
  void onDrain(Runnable action);

  /**
   * Sets what runs when the stream closes, in place of any earlier action. If the stream is closed
   * already, the action runs at once.
   */
  void onClose(Runnable action);

  /** Returns the IP address of the client; empty if it is not known. */
  default String clientAddress() {
    return "";
  }

  /** Whether the stream has closed. */
  boolean isClosed();

  /** Ends the stream with status OK after all messages sent so far. */
  void end();

  /** Ends the stream with an error after all messages sent so far. */
  void fail(WireError error);

  /**
   * Ends the stream with the cause of a failed future. An {@link
   * io.mooring.api.error.EtcdException} becomes its error; anything else is a defect and is logged.
   */
  void fail(Throwable cause);

  /**
   * Stops reading requests, for a service that cannot take more now. About a dozen requests that
   * have arrived already are still delivered. Then HTTP/2 flow control stops the client.
   */
  void pauseRequests();

  /** Continues to read requests. */
  void resumeRequests();
}

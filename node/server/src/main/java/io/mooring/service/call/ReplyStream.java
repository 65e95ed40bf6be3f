package io.mooring.service.call;

import io.mooring.api.error.WireError;
import io.mooring.read.ReplyBuffer;

/**
 * The response side of a streaming call. A {@link RequestHandler} is the request side of the same
 * call.
 *
 * <p>All methods are called on the call's client event loop. A stream may close at any time; later
 * method calls have no effect and never throw.
 *
 * <p>A stream closes exactly once: when the service ends or fails it, the client cancels it, its
 * deadline expires, or the connection breaks. The {@link #onClose} action runs in all of these
 * cases.
 */
public interface ReplyStream {

  /**
   * Returns whether the client is reading more slowly than the service writes. Further messages are
   * buffered in memory, so a service with a lot to send should pause and resume in {@link
   * #onDrain}.
   */
  boolean isFull();

  /**
   * Sends a message. All messages from one event loop iteration are flushed together. The stream
   * takes ownership of the buffer and closes it, even if the stream is already closed.
   */
  void send(ReplyBuffer reply);

  /**
   * Returns whether a message can be sent in parts, so that it never has to be entirely in memory.
   */
  default boolean supportsParts() {
    return false;
  }

  /**
   * Like {@link #send}, but sends part of a message. Requires {@link #supportsParts}. Until the
   * message is complete, the caller may only send further parts or fail the stream.
   *
   * @param messageBytes the size of the whole message for the first part, and 0 for the other parts
   */
  default void sendPart(ReplyBuffer part, int messageBytes) {
    throw new UnsupportedOperationException("this stream takes only whole messages");
  }

  /** Closes the stream immediately, and discards the messages that its client has not read. */
  default void reset() {
    fail(ReplyBuffer.TOO_MANY_REPLY_BYTES);
  }

  /** Sets the action to run each time a {@link #isFull} stream becomes writable again. */
  void onDrain(Runnable action);

  /**
   * Sets the action to run when the stream closes, replacing any previous one. If the stream is
   * already closed, the action runs immediately.
   */
  void onClose(Runnable action);

  /** Returns the client's IP address, or an empty string if it is unknown. */
  default String clientAddress() {
    return "";
  }

  boolean isClosed();

  /** Ends the stream with status OK after all messages sent so far. */
  void end();

  /** Ends the stream with an error after all messages sent so far. */
  void fail(WireError error);

  /**
   * Ends the stream with the cause of a failed future. An {@link
   * io.mooring.api.error.EtcdException} is reported as its error; anything else is a bug and is
   * logged.
   */
  void fail(Throwable cause);

  /**
   * Stops reading requests, for a service that cannot accept more for now. About a dozen requests
   * that have already arrived are still delivered, after which HTTP/2 flow control stops the
   * client.
   */
  void pauseRequests();

  /** Resumes reading requests. */
  void resumeRequests();
}

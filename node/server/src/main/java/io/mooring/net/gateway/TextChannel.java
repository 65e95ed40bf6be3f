package io.mooring.net.gateway;

import io.mooring.api.error.WireError;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.function.LongSupplier;

/**
 * The connection that carries one call's JSON text: an HTTP exchange or a WebSocket. Confined to
 * the client event loop.
 */
interface TextChannel {

  /** Starts reporting the client's data and connection events to the call. */
  void open(JsonTransport transport);

  /**
   * Announces that the next stream message will be written in several parts.
   *
   * @param lengthBytes computes the total length of the parts, if the channel needs it
   */
  default void beginLongMessage(LongSupplier lengthBytes) {}

  /**
   * Writes part of a message.
   *
   * @param last whether this is the message's last part
   */
  Future<Void> write(Buffer text, boolean last);

  /** Writes the last part of the last message, and ends the exchange. */
  Future<Void> end(Buffer text);

  /**
   * Ends the exchange with an error, before anything has been written.
   *
   * @param httpStatus the HTTP status code
   * @param text the error as JSON
   */
  Future<Void> reject(int httpStatus, WireError error, Buffer text);

  /**
   * Ends the exchange with an error, after something has been written. {@code httpStatus} is the
   * status that the error would otherwise have had.
   */
  default Future<Void> fail(int httpStatus, Buffer text) {
    return end(text);
  }

  /** Aborts the exchange immediately, even mid-message. */
  void reset();

  /** Returns whether the write queue is full because the client reads too slowly. */
  boolean isFull();

  /** Stops reading. */
  void pause();

  /** Resumes reading. */
  void resume();
}

package io.mooring.net.gateway;

import io.mooring.api.error.WireError;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.function.LongSupplier;

/**
 * The connection that carries the text of one call: an HTTP exchange or a WebSocket. Confined to
 * the client loop.
 */
interface TextChannel {

  /** Begins to report to the call what the client sends and does. */
  void open(JsonTransport call);

  /**
   * Announces that the next message of a stream is written in several parts.
   *
   * @param lengthBytes computes the length of all parts together, for a channel that needs it
   */
  default void beginLongMessage(LongSupplier lengthBytes) {}

  /**
   * Writes a part of a message.
   *
   * @param last whether the message ends with this part
   */
  Future<Void> write(Buffer text, boolean last);

  /** Writes the last part of the last message, and ends the exchange. */
  Future<Void> end(Buffer text);

  /**
   * Ends an exchange in which nothing was written with an error.
   *
   * @param httpStatus the status for HTTP
   * @param text the error as JSON
   */
  Future<Void> refuse(int httpStatus, WireError error, Buffer text);

  /** Ends an exchange that has begun with an error, which would have had this status of HTTP. */
  default Future<Void> fail(int httpStatus, Buffer text) {
    return end(text);
  }

  /** Ends the exchange at once, in the middle of what was written. */
  void reset();

  /** Whether the client reads more slowly than text is written. */
  boolean full();

  /** Stops reading. */
  void pause();

  /** Continues to read. */
  void resume();
}

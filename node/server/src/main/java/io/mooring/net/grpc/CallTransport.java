package io.mooring.net.grpc;

import io.mooring.api.error.WireError;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.Holder;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The protocol that carries one {@link Call}: gRPC, or JSON in the gateway. It writes the messages
 * and the end of the call for the client, and reports to the call what the client sends.
 *
 * <p>All methods are called on the client loop, and none after {@link #finish} or {@link #end} but
 * {@link #reset} and {@link #closed}. They may throw if the client has left and the call has not
 * been notified yet.
 */
public interface CallTransport {

  /**
   * Writes one message of a stream.
   *
   * @param message encoded protobuf, which the transport may read until the future completes
   * @return completes when the message has been written, or never will be
   */
  Future<Void> write(WireBuffer message);

  /** Returns the IP address of the client; empty if it is not known. */
  String clientAddress();

  /** Returns the holder of the connection. */
  Holder holder();

  /** Whether the transport has {@link #writePart}. */
  default boolean writesParts() {
    return false;
  }

  /**
   * Writes a part of a stream's message; otherwise like {@link #write}.
   *
   * @param messageBytes size of the whole message with its first part, and 0 with the others
   */
  default Future<Void> writePart(WireBuffer part, int messageBytes) {
    throw new UnsupportedOperationException("this transport writes only whole messages");
  }

  /**
   * Writes the only message of a call, and ends the call with status OK.
   *
   * @param message as for {@link #write}
   * @param progress runs when the client has taken a part of a large message
   * @return as for {@link #write}
   */
  Future<Void> finish(WireBuffer message, Runnable progress);

  /**
   * Ends the call after all messages written so far.
   *
   * @param error the status for the client; null for OK
   */
  Future<Void> end(@Nullable WireError error);

  /** Ends the exchange at once, because the client does not take what was written. */
  void reset();

  /** Called once when the call has closed, in whatever way. Nothing more is read for it. */
  void closed();

  /** Whether the client reads more slowly than messages are written. */
  boolean full();

  /** Sets what runs each time a {@link #full} transport can take more messages. */
  void onDrain(Runnable action);

  /** Stops reading from the client. Some requests that have arrived may still be delivered. */
  void pauseRequests();

  /** Continues to read. */
  void resumeRequests();
}

package io.mooring.net.grpc;

import io.mooring.api.error.WireError;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.ClientIdentity;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The protocol that carries one {@link Call}: gRPC, or the gateway's JSON. It writes the call's
 * messages and final status to the client, and passes what the client sends to the call.
 *
 * <p>All methods are called on the client event loop. After {@link #finish} or {@link #end}, only
 * {@link #reset} and {@link #onCallClosed} may be called. Methods may throw if the client has
 * disconnected and the call has not been notified yet.
 */
public interface CallTransport {

  /**
   * Writes one stream message.
   *
   * @param message encoded protobuf, which the transport may read until the future completes
   * @return a future that completes once the message has been written, or the write has failed
   */
  Future<Void> write(WireBuffer message);

  /** Returns the client's IP address, or an empty string if it is unknown. */
  String clientAddress();

  /** Returns the identity of the connection's client. */
  ClientIdentity clientIdentity();

  /** Returns whether the transport supports {@link #writePart}. */
  default boolean supportsParts() {
    return false;
  }

  /**
   * Like {@link #write}, but writes part of a stream message.
   *
   * @param messageBytes the size of the whole message for the first part, and 0 for the other parts
   */
  default Future<Void> writePart(WireBuffer part, int messageBytes) {
    throw new UnsupportedOperationException("this transport writes only whole messages");
  }

  /**
   * Writes the call's only message and ends the call with status OK.
   *
   * @param message as for {@link #write}
   * @param progress runs each time the client has read part of a large message
   * @return as for {@link #write}
   */
  Future<Void> finish(WireBuffer message, Runnable progress);

  /**
   * Ends the call after all messages written so far.
   *
   * @param error the status for the client; null for OK
   */
  Future<Void> end(@Nullable WireError error);

  /** Aborts the exchange immediately, because the client is not reading. */
  void reset();

  /** Called once when the call has closed for any reason. No more requests are read for it. */
  void onCallClosed();

  /** Returns whether the write queue is full because the client reads too slowly. */
  boolean isFull();

  /** Sets the action to run each time a {@link #isFull} transport becomes writable again. */
  void onDrain(Runnable action);

  /** Stops reading from the client. Requests that have already arrived may still be delivered. */
  void pauseRequests();

  /** Resumes reading from the client. */
  void resumeRequests();
}

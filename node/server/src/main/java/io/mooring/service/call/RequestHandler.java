package io.mooring.service.call;

/**
 * Handles the requests of a bidirectional stream, in order. Called on the call's client loop, never
 * after the stream has closed.
 *
 * @param <Q> the request message
 */
public interface RequestHandler<Q> {

  /** Handles one request message. */
  void onRequest(Q request);

  /** Called when the client has sent its last request. The client still reads replies. */
  default void onHalfClose() {}
}

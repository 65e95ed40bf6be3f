package io.mooring.service.call;

/**
 * Handles the requests of a bidirectional stream, in order. Called on the call's client event loop,
 * and never after the stream has closed.
 *
 * @param <Q> the request message
 */
public interface RequestHandler<Q> {

  void onRequest(Q request);

  /** Called when the client has sent its last request. The client still reads responses. */
  default void onHalfClose() {}
}

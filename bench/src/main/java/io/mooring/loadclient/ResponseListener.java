package io.mooring.loadclient;

import io.netty.buffer.ByteBuf;

/** Receives the responses of one call, on the event loop of its connection. */
public interface ResponseListener {

  /** The gRPC status code of a successful call. */
  int OK = 0;

  /** The gRPC status code of a call whose connection was lost or could not be opened. */
  int UNAVAILABLE = 14;

  /**
   * Called for each response message. Need not be overridden if only the status matters.
   *
   * @param message the encoded protobuf message, between its reader and writer indexes; valid only
   *     during this call
   */
  default void onMessage(ByteBuf message) {}

  /**
   * Called when the call ends. No callback follows.
   *
   * @param status the gRPC status code
   * @param reason the error message; empty if the call succeeded
   */
  void onEnd(int status, String reason);
}

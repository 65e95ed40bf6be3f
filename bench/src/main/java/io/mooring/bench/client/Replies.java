package io.mooring.bench.client;

import io.netty.buffer.ByteBuf;

/** Receives the replies of one call, on the event loop of its connection. */
public interface Replies {

  /** The status of a call that succeeded, as gRPC numbers them. */
  int OK = 0;

  /** The status of a call whose connection was lost or could not be opened. */
  int UNAVAILABLE = 14;

  /**
   * Takes one message, unless only the status matters.
   *
   * @param message the encoded protobuf message between its reader and writer index; valid during
   *     this call only
   */
  default void message(ByteBuf message) {}

  /**
   * Takes the end of the call, after which nothing follows.
   *
   * @param status gRPC's number of the status
   * @param reason the server's text; empty when the call succeeded
   */
  void end(int status, String reason);
}

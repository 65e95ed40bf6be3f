package io.mooring.machine;

import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.mooring.api.error.WireError;
import org.jspecify.annotations.Nullable;

/**
 * The response to a command that touches no keys, or the reason why it was rejected.
 *
 * @param rejection null if the command was executed
 * @param response the response without its header; empty if the command was rejected
 */
record CommandResult(@Nullable WireError rejection, MessageLite response) {

  static CommandResult rejected(WireError rejection) {
    return new CommandResult(rejection, Empty.getDefaultInstance());
  }

  static CommandResult executed(MessageLite response) {
    return new CommandResult(null, response);
  }
}

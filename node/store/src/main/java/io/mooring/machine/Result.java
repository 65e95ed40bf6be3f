package io.mooring.machine;

import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.mooring.api.error.WireError;
import org.jspecify.annotations.Nullable;

/**
 * The response to a command that touches no keys, or the reason why it was rejected.
 *
 * @param refusal null if the command was executed
 * @param response the response without its header; empty if the command was rejected
 */
record Result(@Nullable WireError refusal, MessageLite response) {

  static Result refused(WireError refusal) {
    return new Result(refusal, Empty.getDefaultInstance());
  }

  static Result done(MessageLite response) {
    return new Result(null, response);
  }
}

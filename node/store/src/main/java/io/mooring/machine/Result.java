package io.mooring.machine;

import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.mooring.api.error.WireError;
import org.jspecify.annotations.Nullable;

/**
 * The reply to a command that touches no keys, or the reason why it changed nothing.
 *
 * @param refusal null if the command was carried out
 * @param response the reply without its header; empty after a refusal
 */
record Result(@Nullable WireError refusal, MessageLite response) {

  static Result refused(WireError refusal) {
    return new Result(refusal, Empty.getDefaultInstance());
  }

  static Result done(MessageLite response) {
    return new Result(null, response);
  }
}

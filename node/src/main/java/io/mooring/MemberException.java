package io.mooring;

import io.mooring.member.EmbeddedMember;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that a member could not start, hit a fatal error, or could not close all of its
 * resources. The message is a single line that identifies the cause, such as the setting, file or
 * address.
 */
public final class MemberException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  MemberException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  static MemberException of(EmbeddedMember.Fault fault) {
    return new MemberException(fault.reason().text(), fault.cause());
  }
}

package io.mooring;

import io.mooring.member.EmbeddedMember;
import org.jspecify.annotations.Nullable;

/**
 * A member could not start, has met a fatal fault, or could not close everything. The message is
 * one line that names the reason, such as the setting, the file or the address.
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

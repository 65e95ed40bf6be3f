package io.mooring.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a call, watch or session. A write that fails with any reason but {@link
 * Reason#OUTCOME_UNKNOWN} has not been applied and never will be.
 */
public final class MooringException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** What went wrong. Later releases may add reasons. */
  public enum Reason {
    /** No member served the call before its deadline. The message names the last cause. */
    UNAVAILABLE,
    /** A write was sent and not answered. It may have been applied, or may be applied later. */
    OUTCOME_UNKNOWN,
    /** The revision has been compacted, or belongs to a history that a restore has replaced. */
    COMPACTED,
    /** The lease, key, member, user or role does not exist. */
    NOT_FOUND,
    /** The lease, member, user or role exists already. */
    ALREADY_EXISTS,
    /** The request is malformed, too large, or names a revision that does not exist yet. */
    INVALID_REQUEST,
    /** The credentials are missing or wrong. */
    UNAUTHENTICATED,
    /** The user lacks a permission. */
    PERMISSION_DENIED,
    /** The store has reached its quota or the end of its disk. */
    NO_SPACE,
    /** A bound of this client was reached: too many pending calls, or too large a response. */
    LIMIT_EXCEEDED,
    /** The session that the call depends on has ended. */
    SESSION_LOST,
    /** The lock or the leadership that guards the operation is no longer held. */
    NOT_HELD,
    /** The client, or the watch or cache, has been closed. */
    CLOSED,
    /** The thread was interrupted while it waited. Its interrupt flag is set. */
    INTERRUPTED,
    /** The server refused the call for another reason, which the message gives. */
    REFUSED
  }

  private final Reason reason;

  /** Creates an exception without a cause. */
  public MooringException(Reason reason, String message) {
    this(reason, message, null);
  }

  /** Creates an exception. */
  public MooringException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = Objects.requireNonNull(reason, "reason");
  }

  /** Returns what went wrong. */
  public Reason reason() {
    return reason;
  }
}

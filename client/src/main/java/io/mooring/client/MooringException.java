package io.mooring.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a call, watch or session. A write that fails for any reason other than {@link
 * Reason#OUTCOME_UNKNOWN} has not been applied and never will be.
 */
public final class MooringException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The reason for a failure. Later releases may add reasons. */
  public enum Reason {
    /** No member served the call before its deadline. The message includes the last cause. */
    UNAVAILABLE,
    /** A write was sent but got no response. It may have been applied, or may be applied later. */
    OUTCOME_UNKNOWN,
    /** The revision has been compacted, or is part of a history that a restore has replaced. */
    COMPACTED,
    /** The lease, key, member, user or role does not exist. */
    NOT_FOUND,
    /** The lease, member, user or role already exists. */
    ALREADY_EXISTS,
    /** The request is malformed, is too large, or refers to a revision that does not exist yet. */
    INVALID_REQUEST,
    /** The credentials are missing or wrong. */
    UNAUTHENTICATED,
    /** The user does not have a required permission. */
    PERMISSION_DENIED,
    /** The store has reached its quota, or its disk is full. */
    NO_SPACE,
    /**
     * A client-side limit was reached: there are too many pending calls, or a response is too
     * large.
     */
    LIMIT_EXCEEDED,
    /** The session that the call depends on has ended. */
    SESSION_LOST,
    /** The lock or leadership that guards the operation is no longer held. */
    NOT_HELD,
    /** The client, watch or cache has been closed. */
    CLOSED,
    /** The thread was interrupted while waiting. Its interrupt flag remains set. */
    INTERRUPTED,
    /** The server rejected the call for another reason, which is given in the message. */
    REFUSED
  }

  private final Reason reason;

  /** Creates an exception without a cause. */
  public MooringException(Reason reason, String message) {
    this(reason, message, null);
  }

  /** Creates an exception with an optional cause. */
  public MooringException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = Objects.requireNonNull(reason, "reason");
  }

  /** Returns the reason for the failure. */
  public Reason reason() {
    return reason;
  }
}

package io.mooring.api.error;

import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link WireError} to the client through futures. It has no stack trace, because a
 * rejected request is not a bug. That also makes it cheap to create and safe to share.
 */
public final class EtcdException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final transient WireError error;

  public EtcdException(WireError error) {
    super(error.text(), null, false, false);
    this.error = error;
  }

  /** Returns whether a failure is the given error. Its causes are not examined. */
  public static boolean is(@Nullable Throwable failure, EtcdError error) {
    return failure instanceof EtcdException rejection && rejection.error == error;
  }

  public WireError error() {
    return error;
  }
}

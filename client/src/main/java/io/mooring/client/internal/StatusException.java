package io.mooring.client.internal;

import io.mooring.api.error.EtcdError;
import org.jspecify.annotations.Nullable;

/** A gRPC error status from a member. It appears as the cause of a {@code MooringException}. */
public final class StatusException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int code;
  private final String text;

  StatusException(int code, String text) {
    super(text.isEmpty() ? "gRPC status " + code : text, null, false, false);

    this.code = code;
    this.text = text;
  }

  /** Returns the status in a failure's cause chain, or null if there is none. */
  public static @Nullable StatusException in(@Nullable Throwable failure) {
    while (failure != null && !(failure instanceof StatusException)) {
      failure = failure.getCause();
    }
    return (StatusException) failure;
  }

  /** Returns whether a failure was caused by the given etcd error. */
  public static boolean is(@Nullable Throwable failure, EtcdError error) {
    StatusException rejection = in(failure);
    return rejection != null && rejection.text.equals(error.text());
  }

  /** Returns the gRPC status code. */
  public int code() {
    return code;
  }

  /** Returns the status message exactly as the member sent it. */
  public String text() {
    return text;
  }
}

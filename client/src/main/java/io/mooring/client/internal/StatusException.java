package io.mooring.client.internal;

import io.mooring.api.error.EtcdError;
import org.jspecify.annotations.Nullable;

/** A member's refusal, as the cause of a {@code MooringException}. */
public final class StatusException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String endpoint;
  private final int code;
  private final String text;

  StatusException(String endpoint, int code, String text) {
    super(text.isEmpty() ? "gRPC status " + code : text, null, false, false);
    this.endpoint = endpoint;
    this.code = code;
    this.text = text;
  }

  /** Returns the refusal among the causes of a failure, or null. */
  public static @Nullable StatusException in(@Nullable Throwable failure) {
    while (failure != null && !(failure instanceof StatusException)) {
      failure = failure.getCause();
    }
    return (StatusException) failure;
  }

  /** Whether a failure was caused by one of etcd's errors. */
  public static boolean is(@Nullable Throwable failure, EtcdError error) {
    StatusException refusal = in(failure);
    return refusal != null && refusal.text.equals(error.text());
  }

  /** The URL of the member. */
  public String endpoint() {
    return endpoint;
  }

  /** The number of the gRPC status. */
  public int code() {
    return code;
  }

  /** The member's own words. */
  public String text() {
    return text;
  }
}

package io.mooring.api.error;

/**
 * Carries a {@link WireError} to the client through futures. It has no stack trace, because a
 * refused request is not a defect. That also makes it cheap to create and safe to share.
 */
public final class EtcdException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final transient WireError error;

  /** Creates an exception without a stack trace. */
  public EtcdException(WireError error) {
    super(error.text(), null, false, false);
    this.error = error;
  }

  /** The error for the client. */
  public WireError error() {
    return error;
  }
}

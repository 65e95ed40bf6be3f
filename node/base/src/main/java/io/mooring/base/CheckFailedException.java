package io.mooring.base;

/** Reports a violated invariant. No code may catch it and continue. */
public class CheckFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message the violated invariant
   */
  public CheckFailedException(String message) {
    super(message);
  }
}

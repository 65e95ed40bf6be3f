package io.mooring.base;

/** Thrown when an invariant is violated. Code must never catch it and continue. */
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

package io.mooring.health;

/**
 * Signals that a probe was not run, which says nothing about the instance's health. The message
 * gives the reason.
 */
final class NotProbedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  NotProbedException(String reason) {
    super(reason, null, false, false);
  }
}

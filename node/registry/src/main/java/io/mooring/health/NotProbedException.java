package io.mooring.health;

/** A probe was not made, which says nothing about its instance. The message is the reason. */
final class NotProbedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  NotProbedException(String reason) {
    super(reason, null, false, false);
  }
}

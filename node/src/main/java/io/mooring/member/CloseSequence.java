package io.mooring.member;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes several things in order, and goes on when one of them fails. Anything left open would hold
 * files, ports and threads until the process ends. One thread.
 */
final class CloseSequence {

  private static final Logger LOG = LoggerFactory.getLogger(CloseSequence.class);

  private @Nullable RuntimeException failure;

  /**
   * Runs one step; logs and remembers its failure.
   *
   * @param action what the step does, for the log
   */
  CloseSequence then(String action, Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.error("{}: {}", action, e.toString());
      if (failure == null) {
        failure = e;
      } else if (failure != e) {
        failure.addSuppressed(e);
      }
    }
    return this;
  }

  /**
   * Reports the result of all steps.
   *
   * @throws RuntimeException the first failure, with the others as suppressed exceptions
   */
  void end() {
    if (failure != null) {
      throw failure;
    }
  }
}

package io.mooring.member;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes several resources in order, continuing if one fails. Anything left open would leak files,
 * ports and threads until the process exits. Not thread-safe.
 */
final class CloseSequence {

  private static final Logger LOG = LoggerFactory.getLogger(CloseSequence.class);

  private @Nullable RuntimeException failure;

  /**
   * Runs one step, and logs and records any failure.
   *
   * @param action describes the step in the log message
   */
  @SuppressWarnings("ReferenceEquality") // an exception cannot suppress itself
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
   * Finishes the sequence, throwing if any step failed.
   *
   * @throws RuntimeException the first failure, with the others as suppressed exceptions
   */
  void throwIfFailed() {
    if (failure != null) {
      throw failure;
    }
  }
}

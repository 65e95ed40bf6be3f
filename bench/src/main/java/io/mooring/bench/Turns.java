package io.mooring.bench;

import java.io.IOException;
import java.util.List;

/** Gives targets their turns. One that fails gets no further turn, and the others go on. */
final class Turns {

  /** What one target does in a round. */
  @FunctionalInterface
  interface Turn {
    void run(Subject subject) throws IOException;
  }

  private Turns() {}

  /**
   * Runs all rounds. Another target begins each one, so that none always runs behind the same.
   *
   * @param name what the progress calls a round
   * @throws IOException when no target is left
   */
  static void take(String name, int rounds, List<Subject> subjects, Progress progress, Turn turn)
      throws IOException {
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < subjects.size(); i++) {
        Subject subject = subjects.get((i + round) % subjects.size());
        if (subject.failure() == null) {
          progress.step(
              "%s %d of %d, %s".formatted(name, round + 1, rounds, subject.target.name()));
          take(subject, subjects, turn);
        }
      }
    }
  }

  /**
   * Runs one turn, unless the target has failed before.
   *
   * @throws IOException when the last of the targets fails
   */
  static void take(Subject subject, List<Subject> all, Turn turn) throws IOException {
    if (subject.failure() != null) {
      return;
    }
    try {
      turn.run(subject);
      subject.checkAlive();
    } catch (IOException e) {
      subject.failed(e);
      if (all.stream().allMatch(one -> one.failure() != null)) {
        throw e;
      }
    }
  }
}

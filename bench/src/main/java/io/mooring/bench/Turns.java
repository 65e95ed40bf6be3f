package io.mooring.bench;

import io.mooring.bench.options.Converters;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * Gives targets their turns. One that fails gets no further turn, and the others go on. A mixin of
 * the loads that have rounds.
 */
final class Turns {

  /** What one target does in a round. */
  @FunctionalInterface
  interface Turn {
    void run(Subject subject) throws IOException;
  }

  @Option(
      names = "--rounds",
      paramLabel = "N",
      converter = Converters.Rounds.class,
      description = "turns of each target [${DEFAULT-VALUE}]")
  private int rounds;

  private final Progress progress;

  Turns(Progress progress) {
    this(3, progress);
  }

  Turns(int usualRounds, Progress progress) {
    this.rounds = usualRounds;
    this.progress = progress;
  }

  int rounds() {
    return rounds;
  }

  /**
   * Runs all rounds. Another target begins each one, so that none always runs after the same.
   *
   * @param name what the progress calls a round
   * @throws IOException when no target is left
   */
  void take(String name, List<Subject> subjects, Turn turn) throws IOException {
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < subjects.size(); i++) {
        Subject subject = subjects.get((i + round) % subjects.size());
        if (subject.failure() == null) {
          progress.step(
              "%s %s of %s, %s".formatted(name, round + 1, rounds, subject.target.name()));
          run(subject, subjects, turn);
        }
      }
    }
  }

  /**
   * Gives each target one turn.
   *
   * @throws IOException when no target is left
   */
  static void once(List<Subject> subjects, Turn turn) throws IOException {
    for (Subject subject : subjects) {
      if (subject.failure() == null) {
        run(subject, subjects, turn);
      }
    }
  }

  private static void run(Subject subject, List<Subject> all, Turn turn) throws IOException {
    try {
      turn.run(subject);
      subject.checkAlive();
    } catch (IOException e) {
      IOException explained = subject.failed(e);
      if (all.stream().allMatch(one -> one.failure() != null)) {
        throw explained;
      }
    }
  }
}

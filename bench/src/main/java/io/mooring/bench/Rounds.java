package io.mooring.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Option;

/** The number and order of a workload's rounds. Declares the {@code --rounds} option. */
final class Rounds {

  @FunctionalInterface
  interface Action<T> {
    void run(T subject) throws IOException;
  }

  @Option(
      names = "--rounds",
      description = "Number of times each target is measured [${DEFAULT-VALUE}]")
  private int count = 3;

  private final ProgressDisplay progress;

  Rounds(ProgressDisplay progress) {
    this.progress = progress;
  }

  /** Changes the default number of rounds. */
  void setDefault(int defaultRounds) {
    count = defaultRounds;
  }

  int count() {
    return count;
  }

  /**
   * Runs all rounds within one target's turn.
   *
   * @param name the name of a round in progress messages
   * @param action receives the round's index
   */
  void forEach(String name, String target, Action<Integer> action) throws IOException {
    for (int round = 0; round < count; round++) {
      announce(name, round, target);
      action.run(round);
    }
  }

  /**
   * Returns the order of the targets in a round. The first target and the direction vary, so that
   * no target always follows the same one.
   */
  static <T> List<T> order(int round, List<T> targets) {
    List<T> order = new ArrayList<>(targets);
    Collections.rotate(order, -round);
    if (round / targets.size() % 2 == 1) {
      Collections.reverse(order);
    }
    return order;
  }

  void announce(String name, int round, String target) {
    progress.startStep("%s %s of %s, %s".formatted(name, round + 1, count, target));
  }
}

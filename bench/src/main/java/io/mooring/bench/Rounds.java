package io.mooring.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * Runs rounds, in which each target gets one turn. A target that fails gets no more turns, and the
 * others continue. Declares the {@code --rounds} option.
 */
final class Rounds {

  /** One target's measurement in a round. */
  @FunctionalInterface
  interface Turn<T> {
    void run(T target) throws IOException;
  }

  @Option(
      names = "--rounds",
      description = "Number of times each target is measured [${DEFAULT-VALUE}]")
  private int rounds = 3;

  private final ProgressDisplay progress;

  Rounds(ProgressDisplay progress) {
    this.progress = progress;
  }

  /** Changes the default number of rounds. */
  void setDefault(int defaultRounds) {
    rounds = defaultRounds;
  }

  int rounds() {
    return rounds;
  }

  /**
   * Runs all rounds.
   *
   * @param name the name of a round in progress messages
   * @throws IOException if every target has failed
   */
  void runAll(String name, List<ConnectedTarget> connectedTargets, Turn<ConnectedTarget> turn)
      throws IOException {
    for (int round = 0; round < rounds; round++) {
      int number = round;
      runOnce(
          order(round, connectedTargets),
          connectedTarget -> {
            announce(name, number, connectedTarget.name());
            turn.run(connectedTarget);
          });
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
    progress.startStep("%s %s of %s, %s".formatted(name, round + 1, rounds, target));
  }

  /**
   * Gives each remaining target one turn.
   *
   * @throws IOException if every target has failed
   */
  static void runOnce(List<ConnectedTarget> connectedTargets, Turn<ConnectedTarget> turn)
      throws IOException {
    for (ConnectedTarget connectedTarget :
        connectedTargets.stream().filter(it -> !it.hasFailed).toList()) {
      try {
        turn.run(connectedTarget);
        connectedTarget.checkAlive();
      } catch (IOException e) {
        IOException explained = connectedTarget.markFailed(e);
        if (connectedTargets.stream().allMatch(it -> it.hasFailed)) {
          throw explained;
        }
      }
    }
  }
}

package io.mooring.bench;

import java.io.IOException;
import java.util.List;

/**
 * Runs a {@link Workload} on the targets, by giving them {@link Turn}s according to its {@link
 * Schedule}. A target that fails gets no more turns, and the others continue. Each method throws
 * once every target has failed.
 */
final class Runner {

  /** Which turns the targets get. */
  enum Schedule {
    /** Each target gets {@link Workload#turnsPerRound} turns per round. */
    ROUNDS,
    /** Each target gets a single turn, in which the workload may run its own {@link Rounds}. */
    ONE_TURN,
    /** Only the first target gets a turn. */
    FIRST_TARGET
  }

  private static final int MAX_WARM_UP_ROUNDS = 4;

  private final Workload workload;
  private final List<ConnectedTarget> targets;

  Runner(Workload workload, List<ConnectedTarget> targets) {
    this.workload = workload;
    this.targets = targets;
  }

  /** Prepares the targets after they have run another workload. */
  void takeOverFrom(Workload previous) throws IOException {
    forEach(targets, previous::restore);
    forEach(targets, target -> workload.warmUp(turn(target, Turn.WARM_UP)));
  }

  void measure() throws IOException {
    workload.beforeTurns();
    switch (workload.schedule) {
      case ROUNDS -> runRounds();
      case ONE_TURN -> forEach(targets, target -> workload.measure(turn(target, workload.name())));
      case FIRST_TARGET -> workload.measure(turn(targets.get(0), workload.name()));
    }
  }

  private void runRounds() throws IOException {
    if (workload instanceof TwoPhaseWorkload twoPhase) {
      runWarmUpRounds(twoPhase);
    }
    targets.forEach(ConnectedTarget::takeCompactionWarnings); // discard warm-up warnings
    for (String series : workload.series()) {
      for (int round = 0; round < workload.rounds.count(); round++) {
        runRound(series, round);
      }
    }
  }

  private void runRound(String series, int round) throws IOException {
    List<ConnectedTarget> order = Rounds.order(round, targets);
    if (round == workload.order.size()) { // a later series repeats the order
      workload.order.add(
          order.stream().filter(it -> !it.hasFailed).map(ConnectedTarget::name).toList());
    }
    for (int pass = 0; pass < workload.turnsPerRound; pass++) {
      boolean announces = pass == 0;
      forEach(
          order,
          target -> {
            if (announces) {
              workload.rounds.announce(series, round, target.name());
            }
            workload.measure(turn(target, series));
            workload.warnings.addAll(target.takeCompactionWarnings());
          });
    }
  }

  /**
   * Runs unrecorded rounds until the JIT compilers are idle. They are needed because the earlier
   * {@code --warm-up} phase runs only at full load, so the fixed-rate phase and the end of a turn
   * trigger recompilation.
   */
  private void runWarmUpRounds(TwoPhaseWorkload twoPhase) throws IOException {
    forEach(targets, ConnectedTarget::compactAll); // don't charge the warm-up's history to a turn
    ConnectedTarget.awaitIdle(targets);
    TargetWarmUp warmUp = twoPhase.warmUp;
    // A phase of less than a second doesn't settle any faster.
    double secondsPerRound = 4 * Math.max(1, twoPhase.seconds);
    int maxRounds = Math.min(MAX_WARM_UP_ROUNDS, (int) (warmUp.maxSeconds() / secondsPerRound));
    double remainingSeconds = twoPhase.budgetSeconds(targets.size());
    boolean compiling = true;
    for (int i = 0; i < maxRounds && compiling; i++) {
      twoPhase.progress.startStep("warm-up round");
      long startNs = System.nanoTime();
      forEach(targets, target -> twoPhase.measure(turn(target, Turn.WARM_UP)));
      double turnSeconds = (System.nanoTime() - startNs) / 1e9 / targets.size();
      compiling =
          targets.stream()
              .anyMatch(
                  it -> warmUp.isCompiling(it.name(), TargetWarmUp.IDLE_COMPILER_MS_PER_SECOND));
      remainingSeconds -= turnSeconds;
      twoPhase.fitRounds(remainingSeconds, turnSeconds);
      warmUp.onWarmUpRound();
      twoPhase.report().clear();
      twoPhase.resourceMeter.clear();
    }
  }

  private Turn turn(ConnectedTarget target, String series) {
    return new Turn(workload, target, targets, series);
  }

  /** Runs an action on each target that has not failed. */
  private void forEach(List<ConnectedTarget> order, Rounds.Action<ConnectedTarget> action)
      throws IOException {
    for (ConnectedTarget target : order.stream().filter(it -> !it.hasFailed).toList()) {
      try {
        action.run(target);
        target.checkAlive();
      } catch (IOException e) {
        IOException explained = target.markFailed(e);
        if (targets.stream().allMatch(it -> it.hasFailed)) {
          throw explained;
        }
      }
    }
  }
}

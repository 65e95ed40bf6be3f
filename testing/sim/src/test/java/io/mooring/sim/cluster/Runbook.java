package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.Settings.SECOND;

import io.mooring.sim.cluster.SharedFlags.State;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The operator in a {@link MembershipRun}, who follows docs/reference/membership.md but never
 * cleans up: a flag stays set, and a script keeps running {@code mooring init} forever.
 */
final class Runbook {

  /**
   * Longer than a cluster search round, so that no response from the stopped members is still in
   * use.
   */
  private static final long MIN_DOWNTIME_NS = 3 * SECOND;

  private final MembershipRun run;
  private final World world;
  private final SplittableRandom random;

  private boolean recovering;

  Runbook(MembershipRun run) {
    this.run = run;
    this.world = run.world;
    this.random = world.random.split();
  }

  /** Starts running {@code mooring init} periodically, if the servers need it. */
  void start() {
    if (run.flags.state() == State.JOIN) {
      run.loop.timer(random.nextLong(12 * SECOND), this::init);
    }
  }

  private void init() {
    run.invariants.initRequested();
    run.servers
        .get(0)
        .init()
        .onSuccess(answer -> world.count(answer.hasRejection() ? "init refused" : "init answered"));
    start();
  }

  boolean isRecovering() {
    return recovering;
  }

  /** After a delay, follows the procedure under "Permanent loss of quorum". */
  void recoverLater() {
    recovering = true;
    run.loop.timer(random.nextLong(12 * SECOND), this::stopSurvivors);
  }

  /** Stops the surviving members. Half of the time, it also restarts the empty servers. */
  private void stopSurvivors() {
    boolean restartsEmpty = random.nextBoolean();
    for (SimulatedServer server : run.servers) {
      if (server.disk.member == null && restartsEmpty) {
        server.crash(false);
        server.downUntilNs = 0;
      } else if (server.disk.member != null) {
        server.crash(false);
        server.downUntilNs = Long.MAX_VALUE;
      }
    }
    run.loop.timer(MIN_DOWNTIME_NS + random.nextLong(8 * SECOND), this::recover);
  }

  /** Recovers from a random survivor, even one that lags or is a learner. */
  private void recover() {
    recovering = false;
    List<SimulatedServer> survivors =
        run.servers.stream().filter(server -> server.disk.hasData).toList();
    if (survivors.isEmpty()) {
      startOver();
      return;
    }
    SimulatedServer chosen = survivors.get(random.nextInt(survivors.size()));
    for (SimulatedServer server : run.servers) {
      if (server.disk.member != null && !server.equals(chosen)) {
        startEmpty(server);
      }
    }
    world.trace.recordEvent("server %d is recovered", chosen.number);
    world.count(
        run.flags.founders().containsKey(chosen.name) ? "founder recovered" : "newcomer recovered");
    if (chosen.forceFlag || random.nextBoolean()) {
      chosen.disk.recovered = true;
    } else {
      chosen.forceFlag = true;
    }
    chosen.crash(false);
    chosen.downUntilNs = 0;
    chosen.start();
  }

  /** Stops all servers, empties their disks, and lets them bootstrap a new cluster. */
  private void startOver() {
    world.count("started over");
    run.removeCopies();
    run.servers.forEach(this::startEmpty);
    run.invariants.onStartOver();
  }

  private void startEmpty(SimulatedServer server) {
    run.loseDisk(server);
    server.downUntilNs = world.nowNs() + SECOND + random.nextLong(5 * SECOND);
  }
}

package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.check.Change;
import io.mooring.check.CommittedLog;
import io.mooring.check.HistoryChecker;
import io.mooring.check.Operation;
import io.mooring.check.Report;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one seed from start to finish. First, faults are injected. Then they stop, all requests
 * complete, and the members converge. Finally, the recorded history is checked.
 *
 * <p>The final checks require that:
 *
 * <ul>
 *   <li>calls complete, leases expire, members converge and watchers catch up with the committed
 *       log, each within a simulated minute;
 *   <li>every response satisfies the guarantees;
 *   <li>flipping a bit in a copy of each log never silently loses an entry;
 *   <li>a short lease that one client renews continuously expires only because of a fault;
 *   <li>{@code NOSPACE} clears, unless the quota is full of data that the leader may not drop;
 *   <li>no healthy member is marked as corrupt, and {@code CORRUPT} is never raised without cause,
 *       although members verify their stores and compare states in every run.
 * </ul>
 *
 * <p>Two in five seeds enable the expiry guard and its grace period, and partition a service from
 * the cluster. After the faults have ended, the service stops, and each of its leases must expire
 * on time or within the guard's limits.
 *
 * <p>One in three seeds has read replicas, which serve the same clients and get the same faults as
 * members. Those runs end with a {@link RecoveryScenario}.
 */
final class SimulationRun {

  /** Time limit for each step of the recovery after the faults have ended. */
  private static final long CONVERGENCE_TIMEOUT_NS = 60 * Settings.SECOND;

  /** How long clients continue after the faults have ended. */
  static final long FAULT_FREE_WORKLOAD_NS = 5 * Settings.SECOND;

  private final World world;
  private Report checkReport = new Report();

  /**
   * The result of a run.
   *
   * @param settings the run's limits and kinds of faults
   * @param traceHash a hash of all events in order
   * @param report what was checked
   * @param counts the number of times that each kind of event occurred
   * @param faults the number of times that each kind of fault occurred
   */
  record Result(
      Settings settings,
      long traceHash,
      long simulatedNs,
      long events,
      Report report,
      Map<String, Integer> counts,
      Map<String, Integer> faults) {}

  SimulationRun(World world) {
    this.world = world;
  }

  /**
   * Runs a seed, with settings and faults derived from that seed.
   *
   * @param engine the storage engine of all members, or null for a random choice
   * @param directory a directory for temporary files, which are deleted afterward
   * @param canceled aborts the run with a {@link CancellationException} when it returns true
   * @throws AssertionError if a guarantee was violated. The message contains the guarantee, the
   *     settings, the end of the trace, and the command that reproduces the run.
   */
  static Result runSeed(
      long seed,
      long lengthNs,
      @Nullable EngineKind engine,
      Path directory,
      BooleanSupplier canceled) {
    SplittableRandom random = new SplittableRandom(seed);
    Settings settings = Settings.random(random, engine).withReplicas(replicaCount(seed));
    String command =
        "testing/sim/run --seed %s --seeds 1 --seconds %s%s"
            .formatted(
                seed,
                lengthNs / Settings.SECOND,
                engine == null ? "" : " --engine " + engine.label());
    try {
      return runSeed(seed, lengthNs, random, settings, directory, canceled);
    } catch (AssertionError failed) {
      throw new AssertionError(failed.getMessage() + "\nRepeat it: " + command, failed);
    }
  }

  /** Returns 1 or 2 for every third seed, starting with seed 1, and 0 for the others. */
  static int replicaCount(long seed) {
    return Math.floorMod(seed, 3) == 1 ? 2 - Math.floorMod(seed / 6, 2) : 0;
  }

  /** Runs a seed with the given settings. */
  static Result runSeed(
      long seed,
      long lengthNs,
      SplittableRandom random,
      Settings settings,
      Path directory,
      BooleanSupplier canceled) {
    Path root = directory.resolve("seed-" + seed);
    World world = new World(seed, root, random, settings);
    world.canceled = canceled;
    try {
      return new SimulationRun(world).execute(lengthNs);
    } catch (CancellationException e) {
      throw e;
    } catch (RuntimeException | AssertionError failed) {
      throw new AssertionError(
          "%s%n%nThe last events of the run:%n%s%n%nSeed %s, %s"
              .formatted(describeFailure(failed), world.trace.tail(), seed, settings),
          failed);
    } finally {
      world.close();
      EngineStorage.delete(root);
    }
  }

  /**
   * Returns a failure's message, followed by the top of its cause's stack trace unless the cause is
   * a failed assertion.
   */
  static String describeFailure(Throwable failed) {
    Throwable cause = failed.getCause() == null ? failed : failed.getCause();
    String message =
        failed instanceof AssertionError ? String.valueOf(failed.getMessage()) : failed.toString();
    if (cause instanceof AssertionError) {
      return message;
    }
    return Stream.of(cause.getStackTrace())
        .limit(10)
        .map(frame -> "\n    at " + frame)
        .collect(Collectors.joining("", message, ""));
  }

  private Result execute(long lengthNs) {
    world.members().forEach(world::start);
    world.clients.forEach(KvClient::start);
    world.watchers.forEach(WatchingClient::start);
    world.leases.start();
    world.leaseHolder.start();
    world.longLeaseHolder.start();
    world.steadyLeaseHolder.start();
    world.registry.start();
    world.heartbeats.start();
    world.permissions.start();
    world.operator.start();
    world.injector.start();
    world.supervisor.start();
    world.run(lengthNs);
    return finish();
  }

  /** Stops the faults and the workload, checks the history, and restarts all members. */
  Result finish() {
    heal();
    checkHistory();
    checkCleanShutdown();
    restartAndCheckDisks();
    if (world.settings.replicas() > 0) {
      new RecoveryScenario(world).run();
    }
    return new Result(
        world.settings,
        world.trace.hash(),
        world.nowNs(),
        world.trace.events(),
        checkReport,
        world.counts,
        world.faults);
  }

  private void heal() {
    world.injector.end();
    world.operator.stop();
    world.permissions.stop();
    world.leaseHolder.stop();
    world.heartbeats.stop();
    world.watchers.forEach(WatchingClient::stopSwitching);
    world.run(FAULT_FREE_WORKLOAD_NS);
    world.longLeaseHolder.stop();
    world.steadyLeaseHolder.stop();
    world.registry.stop();
    world.clients.forEach(KvClient::stop);
    awaitQuiescence();
    if (world.reference.noSpace()
        && world.reference.hasCompactableHistory()
        && world.settings.switches().compactionBySpace()) {
      world.count("alarm outlasts history");
    }
    if (world.settings.guard() != Settings.Guard.OFF) {
      new OutageCheck(world).run();
      awaitQuiescence();
    }
    if (world.settings.partitions() && world.reference.members().voters().size() == 3) {
      new IdleScenarios(world).runOne();
      awaitQuiescence();
    }
    // Time does not advance between this wait and the history check, which reports a watcher that
    // still lags as a P11 violation.
    world.runUntil(CONVERGENCE_TIMEOUT_NS, this::watchersCaughtUp);
    for (SimulatedMember member : world.servers()) {
      Incarnation incarnation = incarnationOf(member);
      world.reference.checkContent(member.id, incarnation.apply.view());
      boolean leads = incarnation.raft.status().leaderId() == member.id;
      that(
          leads || !world.network.isSendingSnapshot(member),
          member + " is sending a Raft snapshot but is not the leader");
    }
  }

  /**
   * Waits for everything that the clients have started. It waits for the requests first, because
   * one of them may grant a lease.
   */
  private void awaitQuiescence() {
    world.await("every call ends", CONVERGENCE_TIMEOUT_NS, world.transport::isIdle);
    world.await("members come and go", CONVERGENCE_TIMEOUT_NS, world.operator::isReconciled);
    world.await("leases end", CONVERGENCE_TIMEOUT_NS, world.leases::allEnded);
    world.await("NOSPACE ends", CONVERGENCE_TIMEOUT_NS, this::isWritableOrFull);
    world.await("members agree", CONVERGENCE_TIMEOUT_NS, world::hasConverged);
  }

  /**
   * Whether NOSPACE has cleared or is justified. Without faults, only live data may keep the alarm
   * active. With a quota as small as the simulator's, the alarm clears only once usage is below
   * half of the quota. If compaction cannot achieve that, the leader keeps the history.
   */
  private boolean isWritableOrFull() {
    Switches switches = world.settings.switches();
    if (!world.reference.noSpace()) {
      return true;
    }
    boolean canShrink =
        switches.compactionBySpace()
            && world.reference.hasCompactableHistory()
            && world.reference.liveBytes() < switches.quotaBytes() / 2;
    return switches.quotaBytes() > 0 && !canShrink;
  }

  /**
   * Whether every watcher has received all changes committed so far. The log may still grow,
   * because a write that timed out can commit at any time.
   */
  private boolean watchersCaughtUp() {
    List<Change> committed = world.reference.changes();
    return world.watchers.stream().allMatch(watcher -> watcher.hasReceived(committed));
  }

  private static Incarnation incarnationOf(@Nullable SimulatedMember member) {
    Incarnation incarnation = member == null ? null : member.incarnation();
    that(incarnation != null, "a member is down");
    return java.util.Objects.requireNonNull(incarnation);
  }

  private void checkHistory() {
    List<Operation> history = new ArrayList<>();
    world.clients.forEach(client -> history.addAll(client.history()));
    CommittedLog log = new CommittedLog(world.reference.changes());
    Report report = HistoryChecker.check(history, log, List.of(), List.of());
    world.watchers.forEach(watcher -> watcher.check(log, report));
    checkAppendsAreAtomic(log, report);
    report.addChecked("ended leases", world.leases.checkEndedLeases());
    report.addChecked("hashes compared", world.reference.hashesCompared());
    report.addChecked("outcomes compared", world.reference.outcomesCompared());
    report.addChecked("recoveries", world.invariants.recoveries());
    report.addChecked("terms", world.invariants.termCount());
    that(report.problems().isEmpty(), String.join("\n", report.problems()));
    checkReport = report;
  }

  /** Checks that each list element was written in the same revision as its twin key (P6). */
  private static void checkAppendsAreAtomic(CommittedLog log, Report report) {
    Map<String, Long> twins = new HashMap<>();
    for (Change change : log.changes()) {
      if (change.key().startsWith("t/") && change.value() != null) {
        twins.put(change.value(), change.revision());
      }
    }
    for (Change change : log.changes()) {
      if (change.key().startsWith("l/") && change.value() != null) {
        Long twin = twins.get(change.value());
        report.check(
            twin != null && twin == change.revision(), "P6 half a transaction: %s", change);
      }
    }
  }

  /** Checks that clients leave no resources behind and that every member stops on request (C10). */
  private void checkCleanShutdown() {
    world.watchers.forEach(WatchingClient::stop);
    world.run(Settings.SECOND);
    List<Future<?>> stops = new ArrayList<>();
    for (SimulatedMember member : world.servers()) {
      Incarnation incarnation = incarnationOf(member);
      incarnation.checkNoLeaks();
      stops.add(incarnation.stop(world.transport.loop));
    }
    world.await(
        "members stop", 20 * Settings.SECOND, () -> stops.stream().allMatch(Future::isComplete));
  }

  /** Restarts all members and checks that their disks hold the complete and intact state (C9). */
  private void restartAndCheckDisks() {
    long last = world.reference.last().index();
    world.replicas().forEach(SimulatedMember::cleanUpAfterStop); // their supervisor restarts them
    for (SimulatedMember member : world.members()) {
      member.cleanUpAfterStop();
      BitRot.check(member);
      world.start(member);
    }
    world.await(
        "members serve again",
        CONVERGENCE_TIMEOUT_NS,
        () ->
            world.members().stream()
                .map(SimulatedMember::incarnation)
                .allMatch(incarnation -> incarnation != null && incarnation.serving));
    that(world.reference.last().index() >= last, "P5 the end of the log is gone");
    world
        .members()
        .forEach(
            member -> world.reference.checkContent(member.id, incarnationOf(member).apply.view()));
  }

  /**
   * Creates a temporary directory, in memory if possible, because no run depends on a real disk.
   */
  static Path createTempDirectory() throws IOException {
    Path memory = Path.of("/dev/shm");
    return Files.isWritable(memory)
        ? Files.createTempDirectory(memory, "mooring-sim")
        : Files.createTempDirectory("mooring-sim");
  }
}

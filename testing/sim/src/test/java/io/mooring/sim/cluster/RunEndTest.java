package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.Settings.MS;
import static io.mooring.sim.cluster.Settings.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.internalpb.Command;
import io.mooring.sim.WorkloadRequests;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The final checks of a run wait for late writes and slow watchers, but not without a limit. */
class RunEndTest {

  @TempDir Path root;
  private World world;

  @AfterEach
  void close() {
    world.close();
  }

  @Test
  void aWriteThatCommitsWhileWatchersCatchUpIsAwaited() {
    begin(Settings.Guard.OFF);
    afterClientsStop(
        -500 * MS,
        () -> {
          processes().forEach(life -> life.clientLoop.pause(1_500 * MS));
          putWithoutClient("r/first");
        });
    // The watchers receive the first write while the second is committed, but not yet applied.
    afterClientsStop(
        500 * MS,
        () -> {
          processes().forEach(life -> life.hangEngine(2 * SECOND));
          putWithoutClient("r/second");
        });

    SimulationRun.Result result = new SimulationRun(world).finish();

    assertThat(result.report().count("watch events")).isEqualTo(2L * world.watchers.size());
  }

  @Test
  void aWatcherThatNeverCatchesUpFailsTheRun() {
    begin(Settings.Guard.OFF);
    afterClientsStop(
        -500 * MS,
        () -> {
          processes().forEach(life -> life.clientLoop.pause(3_600 * SECOND));
          putWithoutClient("r/unseen");
        });

    assertThatThrownBy(new SimulationRun(world)::finish)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("P11 follower 0: nothing from revision 2 on, the log goes to 2");
  }

  /** {@link OutageCheck} gives up when its grants are answered late, and leaves their leases. */
  @Test
  void leasesThatAreGrantedLateExpireBeforeTheChecks() {
    begin(Settings.Guard.PREFIXES);
    afterClientsStop(-100 * MS, () -> processes().forEach(life -> life.hangEngine(1_500 * MS)));

    SimulationRun.Result result = new SimulationRun(world).finish();

    assertThat(result.report().count("ended leases")).isEqualTo(SimulatedInstances.INSTANCES);
  }

  /** Starts a cluster without faults, whose only clients are the watchers. */
  private void begin(Settings.Guard guard) {
    world = new World(1, root, new SplittableRandom(1), Settings.withoutFaults(guard));
    world.members().forEach(world::start);
    world.await("a leader", 10 * SECOND, () -> world.leader() != null);
    world.watchers.forEach(WatchingClient::start);
    world.run(5 * SECOND); // every watcher opens its stream
  }

  /**
   * Schedules a task relative to the moment at which {@link SimulationRun#finish} stops the
   * clients.
   */
  private void afterClientsStop(long offsetNs, Runnable task) {
    world.transport.loop.timer(SimulationRun.FAULT_FREE_WORKLOAD_NS + offsetNs, task);
  }

  private List<Incarnation> processes() {
    return world.members().stream().map(member -> requireNonNull(member.incarnation())).toList();
  }

  /** Proposes a put for which no client waits, like that of a call which has timed out. */
  private void putWithoutClient(String key) {
    Incarnation leader = requireNonNull(requireNonNull(world.leader()).incarnation());
    Command put = Command.newBuilder().setPut(WorkloadRequests.put(key, "value", false)).build();
    leader.peerLoop.execute(() -> {
      var ignored = leader.raft.propose(leader.peerLoop, put, Long.MAX_VALUE);
    });
  }
}

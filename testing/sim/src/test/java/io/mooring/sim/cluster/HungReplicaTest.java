package io.mooring.sim.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.check.Operation.Mode;
import io.mooring.sim.WorkloadRequests;
import io.mooring.simulated.ConfigBuilder;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One of two read replicas hangs while clients use the other one and the members. */
class HungReplicaTest {

  private static final long HANG_NS = 3 * Settings.SECOND;

  /** Less than a heartbeat interval, so no request may wait for a timer. */
  private static final long MAX_ROUND_NS = 50 * Settings.MS;

  @Test
  @Covers("R39")
  void itDelaysNoOtherClientAndHoldsNoLog(@TempDir Path root) {
    Settings settings =
        ConfigBuilder.from(Settings.withoutFaults())
            .with(Settings::replicas, 2)
            .with(Settings::retainedEntries, 5)
            .with(Settings::segmentBytes, 4_096)
            .with(Settings::retainedBytes, 6_400)
            .with(Settings::syncNs, Settings.SECOND / 2)
            .build();
    try (World world = new World(1, root, new SplittableRandom(1), settings)) {
      world.network.endFaults();
      world.members().forEach(world::start);
      world.supervisor.start();
      world.await("replicas serve", 10 * Settings.SECOND, world::hasConverged);
      SimulatedMember hung = world.replicas().get(0);

      hung.running().pause(null, HANG_NS);
      for (long untilNs = world.nowNs() + HANG_NS * 9 / 10; world.nowNs() < untilNs; ) {
        world.servers().stream().filter(it -> it != hung).forEach(it -> writeAndRead(world, it));
        world.await("requests complete", MAX_ROUND_NS, world.transport::isIdle);
        world.run(MAX_ROUND_NS);
      }

      assertThat(requireNonNull(world.leader()).running().log.previous().index())
          .isGreaterThan(hung.appliedIndex);
      world.await("the replica catches up", 10 * Settings.SECOND, world::hasConverged);
    }
  }

  private static void writeAndRead(World world, SimulatedMember server) {
    world.transport.call(
        server,
        (process, context) ->
            process.kv.put(context, WorkloadRequests.put("key", "-".repeat(100), false)),
        PutResponse.parser(),
        response -> assertThat(response.ok()).isTrue());
    world.transport.call(
        server,
        (process, context) ->
            process.kv.range(context, WorkloadRequests.get("key", Mode.LINEARIZABLE, 0)),
        RangeResponse.parser(),
        response -> assertThat(response.ok()).isTrue());
  }
}

package io.mooring.sim.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.damage.Corruption;
import io.mooring.simulated.ConfigBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link CorruptionRun}. {@code -Ddamage.seed} and {@code .seeds} choose other seeds. */
@Tag("gate")
class DamageSimTest {

  private static final long FIRST_SEED = Long.getLong("damage.seed", 1);
  private static final int SEEDS = Integer.getInteger("damage.seeds", Volume.of(8, 25));
  private static final int MOST_SEEDS = 200;

  /** A test that begins with seed 1 runs further seeds until it has met all of these. */
  private static final List<String> DEMANDED =
      FIRST_SEED != 1
          ? List.of()
          : List.of(
              "damage of a leader",
              "damage of a follower",
              "lost rows",
              "stale rows",
              "lost store",
              "repaired STORE",
              "repaired OUTVOTED",
              "marked LOG",
              "successor proposed",
              "crash during a repair",
              "partition with one that repairs itself");

  @Test
  @Covers("S23")
  void damageIsRepairedAndNoSoundMemberIsCalledDamaged() throws IOException {
    Set<String> events = new TreeSet<>();
    for (int i = 0; i < SEEDS || (i < MOST_SEEDS && !events.containsAll(DEMANDED)); i++) {
      events.addAll(CorruptionRun.of(FIRST_SEED + i).keySet());
    }
    assertThat(DEMANDED).isSubsetOf(events);
  }

  @Test
  void aSeedAlwaysGivesTheSameRun() throws IOException {
    assertThat(CorruptionRun.of(FIRST_SEED)).isEqualTo(CorruptionRun.of(FIRST_SEED));
  }

  @Test
  void aRepairSurvivesACrashAtEachCallToTheDisk(@TempDir Path root) {
    try (World world = startedCluster(root)) {
      SimulatedMember follower =
          world.members().get(requireNonNull(world.leader()).id == 1 ? 1 : 0);
      int calls = 0;
      do {
        world.crash(follower, true);
        loseStore(follower);
        long lastIndex = world.reference.last().index() + 1;
        world.await(
            "the others go on",
            10 * Settings.SECOND,
            () -> world.reference.last().index() > lastIndex);
        world.start(follower);
        follower.disk.crashAtCall = follower.disk.calls() + ++calls;
        world.await(
            "a crash",
            10 * Settings.SECOND,
            () -> !follower.isUp() || follower.corruptionMarker == null);
        if (!follower.isUp()) {
          world.start(follower);
        }
        world.await("the repair", 10 * Settings.SECOND, () -> follower.corruptionMarker == null);
      } while (world.counts.get("crash during a repair") == calls);

      assertThat(calls).isGreaterThan(10);
      new SimulationRun(world).finish();
    }
  }

  @Test
  void theOnlyRunningCopyOfAnAcknowledgedWriteSurvivesARepairWithoutALeader(@TempDir Path root) {
    try (World world = startedCluster(root)) {
      SimulatedMember leader = requireNonNull(world.leader());
      List<SimulatedMember> others = world.members().stream().filter(it -> it != leader).toList();
      SimulatedMember donor = others.get(0);

      world.run(Settings.SECOND);
      world.crash(donor, false);
      world.run(5 * Settings.SECOND);
      long committedIndex = world.reference.last().index();
      assertThat(donor.appliedIndex).isLessThan(committedIndex);

      world.crash(others.get(1), true);
      world.crash(leader, true);
      loseStore(leader);
      world.start(leader);
      world.start(donor);

      world.await(
          "the donor catches up", 20 * Settings.SECOND, () -> donor.appliedIndex > committedIndex);
      assertThat(world.counts).containsEntry("repaired without a leader", 1);
      new SimulationRun(world).finish();
    }
  }

  private static World startedCluster(Path root) {
    Settings settings =
        ConfigBuilder.from(Settings.withoutFaults()).with(Settings::segmentBytes, 16_384).build();
    World world = new World(1, root, new SplittableRandom(1), settings);
    world.network.endFaults();
    world.members().forEach(world::start);
    world.await("a leader", 10 * Settings.SECOND, () -> world.leader() != null);
    world.clients.get(0).start();
    world.watchers.forEach(WatchingClient::start);
    return world;
  }

  private static void loseStore(SimulatedMember member) {
    member.engines.loseFiles();
    member.corruptionMarker = new Corruption(Corruption.Kind.STORE, "its files are lost");
  }
}

package io.mooring.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.check.Linearizability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs whole clusters in the simulator, one run per seed. {@code -Dsim.seed=n -Dsim.seeds=m} runs m
 * seeds beginning at n, and {@code -Dsim.seconds=s} sets the length of a run.
 */
class ClusterSimTest {

  private static final int SEEDS = Integer.getInteger("sim.seeds", 2);
  private static final long FIRST_SEED = Long.getLong("sim.seed", 1);
  private static final long LENGTH_NS = Long.getLong("sim.seconds", 15) * Settings.SECOND;

  /** Pairs of a fault and the state of the member that it hits, and other events. */
  private static final List<String> DEMANDED =
      List.of(
          "crash of a leader",
          "crash of a follower",
          "crash of one that replays",
          "crash of one without a leader",
          "crash in a file call",
          "crash after a vote",
          "partition with a leader",
          "partition with a follower",
          "partition with one that replays",
          "pause of a leader",
          "pause of a follower",
          "one loop paused of a follower",
          "permission checked",
          "leases held",
          "flipped bit found",
          "installed",
          "compaction",
          "applied under NOSPACE",
          "applied after a compaction for space",
          "hand-over at a stop",
          "exit after a removal",
          "lease renewed without faults",
          "local renewal on a leader",
          "local renewal on a follower",
          "local renewal on a replica",
          "crash after a local renewal",
          "pause after a local renewal",
          "late copy of a report",
          "report or acknowledgment delayed",
          "large delete",
          "delete at a lagging member",
          "commit by a follower",
          "announcement never committed",
          "announcement durable after its term",
          "deadline without heartbeats",
          "one kind of message lost",
          "lost",
          "doubled",
          "power loss",
          "canceled transfer",
          "resumed transfer",
          "crash of a replica",
          "pause of a replica",
          "replica replaced",
          "replica restarts with its data",
          "replica discards an old history",
          "snapshot installed by a replica");

  private static final int MOST_SEEDS = 100;

  @TempDir Path directory;

  @Test
  @Covers({"C7", "C8"})
  @Tag("gate")
  void membersAgreeWhenNothingGoesWrong() {
    // A leadership transfer would fail the reads in flight, as in etcd.
    Switches switches = new Switches(0, 0, false, false, false, /* keepsLeader= */ true);
    SimulationRun.Result result =
        SimulationRun.runSeed(
            1,
            5 * Settings.SECOND,
            new SplittableRandom(1),
            Settings.withoutFaults(switches),
            directory,
            () -> false);
    assertThat(result.report().count("unknown outcomes")).isZero();
    assertThat(result.report().count(Linearizability.CHECKED_OPERATIONS)).isGreaterThan(100);
  }

  @Test
  @Covers({
    "C1", "C2", "C3", "C4", "C5", "C6", "C7", "C8", "C9", "C10", "C11", "P1", "P2", "P3", "R8",
    "R24", "R25", "R26", "R34", "R35", "R36", "R37", "R38", "R39", "F5", "F11", "F12"
  })
  void promisesHoldWhateverGoesWrong() {
    simulate(FIRST_SEED, SEEDS, List.of());
  }

  @Test
  @Tag("gate")
  void furtherSeedsMeetEveryKindOfEvent() {
    assertThat(simulate(FIRST_SEED + SEEDS, Volume.of(3, 8), DEMANDED).get("ended leases"))
        .isPositive();
  }

  /**
   * Finds a run that ends with history, and with live data that exceeds half of the quota. The
   * first seed had one when this was written, but most changes to a member alter all runs.
   */
  @Test
  @Tag("gate")
  void anAlarmMayOutlastHistoryThatCannotClearIt() {
    assertThat(
            LongStream.range(170, 2_000)
                .filter(ClusterSimTest::compactsUnderSmallestQuota)
                .mapToObj(seed ->
                    SimulationRun.runSeed(seed, 15 * Settings.SECOND, null, directory, () -> false))
                .anyMatch(result -> result.counts().containsKey("alarm outlasts history")))
        .isTrue();
  }

  private static boolean compactsUnderSmallestQuota(long seed) {
    Switches switches = Settings.random(new SplittableRandom(seed), null).switches();
    return switches.compactionBySpace() && switches.quotaBytes() == Switches.MIN_QUOTA_BYTES;
  }

  /** Runs some seeds, and more until the demanded events have occurred. Returns what was judged. */
  private TreeMap<String, Long> simulate(long first, int seeds, List<String> demanded) {
    TreeMap<String, Integer> counts = new TreeMap<>();
    TreeMap<String, Long> judged = new TreeMap<>();
    for (long seed = first;
        seed < first + seeds
            || (seed < first + MOST_SEEDS && !counts.keySet().containsAll(demanded));
        seed++) {
      SimulationRun.Result result =
          SimulationRun.runSeed(seed, LENGTH_NS, null, directory, () -> false);
      result.counts().forEach((what, count) -> counts.merge(what, count, Integer::sum));
      for (String what :
          List.of(Linearizability.CHECKED_OPERATIONS, "watch events", "ended leases")) {
        judged.merge(what, result.report().count(what), Long::sum);
      }
    }
    assertThat(judged.get(Linearizability.CHECKED_OPERATIONS)).isGreaterThan(100L * seeds);
    assertThat(judged.get("watch events")).isGreaterThan(100L * seeds);
    assertThat(demanded).isSubsetOf(counts.keySet());
    return judged;
  }

  /**
   * Compares runs in this process with runs in another one, which has other hash seeds and threads.
   */
  @Test
  @Tag("gate")
  void aSeedAlwaysGivesTheSameRun() throws Exception {
    long first = 100; // has read replicas
    int seeds = Volume.of(1, 3);
    Path file = directory.resolve("hashes");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-ea", "-cp", System.getProperty("java.class.path")));
    command.add(ClusterSimTest.class.getName());
    command.addAll(List.of(Long.toString(first), Integer.toString(seeds), file.toString()));
    Process other =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output").toFile())
            .start();
    List<String> here = hashes(first, seeds, directory);
    int exit = other.waitFor();
    assertThat(exit).as(Files.readString(directory.resolve("output"))).isZero();
    assertThat(Files.readAllLines(file)).isEqualTo(here).doesNotHaveDuplicates();
    assertThat(hashes(first, 1, directory)).isEqualTo(here.subList(0, 1));
  }

  /** Runs in the other process and writes the hashes of its runs to a file. */
  public static void main(String[] arguments) throws IOException {
    Path file = Path.of(arguments[2]);
    Path directory = Files.createTempDirectory(file.toAbsolutePath().getParent(), "runs");
    Files.write(
        file, hashes(Long.parseLong(arguments[0]), Integer.parseInt(arguments[1]), directory));
  }

  private static List<String> hashes(long first, int seeds, Path directory) {
    List<String> hashes = new ArrayList<>();
    for (long seed = first; seed < first + seeds; seed++) {
      SimulationRun.Result result =
          SimulationRun.runSeed(seed, 8 * Settings.SECOND, null, directory, () -> false);
      hashes.add(seed + " " + result.events() + " " + Long.toHexString(result.traceHash()));
    }
    return hashes;
  }
}

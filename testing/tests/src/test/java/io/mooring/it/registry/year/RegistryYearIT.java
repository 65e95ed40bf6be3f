package io.mooring.it.registry.year;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A long life of a member with {@code --preset registry}, on the test kit's clock.
 *
 * <p>A team deploys, drains, locks and writes for 364 days. Finished work must leave no keys or
 * leases behind, and heap, history and disk usage must be flat in the second half.
 */
@Covers("G8")
class RegistryYearIT {

  private static final int YEAR_DAYS = Integer.getInteger("registry.days", 364);

  /** Longer than anything that the preset keeps. */
  private static final int QUIET_DAYS = 10;

  /** A run with a planted bug expects a failure, and waits less for it. */
  private static final Duration PATIENCE =
      Duration.ofSeconds(System.getProperty("registry.expected") == null ? 60 : 8);

  /** The kit's log. A year does not reach its bound. */
  private static final List<String> BOUNDED_LATER =
      List.of("io.mooring.testkit.internal.bridge.LogLine");

  private MooringCluster cluster;
  private Team team;
  private Footprint footprint;
  private int day;

  @BeforeEach
  void start() {
    String mark = "-Dyear=" + UUID.randomUUID();
    cluster =
        MooringCluster.builder()
            // Otherwise a full collection leaves megabytes of garbage in place.
            .childProcess(mark, "-XX:+UseSerialGC", "-XX:MarkSweepAlwaysCompactCount=1")
            .engine("lmdb")
            .eureka()
            .consul()
            .dns()
            .flag("preset", "registry")
            .flag("log-level", "warn") // the kit keeps the log on the member's heap
            // So that what has a bound reaches it in the first half of the year.
            .flag("catalogue-max-bytes", Integer.toString(1 << 20))
            .memoryBudget(32 << 20)
            .start();
    ProcessHandle process =
        ProcessHandle.current()
            .children()
            .filter(child -> child.info().commandLine().orElse("").contains(mark))
            .findAny()
            .orElseThrow();
    team = new Team(cluster.member(0));
    footprint = new Footprint(cluster.member(0), process);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  @Tag("soak")
  void keysLeasesHeapAndDiskAreLevelInTheSecondHalfOfAYear() throws Exception {
    work(YEAR_DAYS / 2);
    long revisionsPerDay = footprint.revision() / day;
    long diskBytes = footprint.diskBytes();
    restAndCheckNothingIsLeft();
    Footprint.Heap heap = footprint.heap();

    work(YEAR_DAYS / 2);
    assertThat(footprint.history())
        .as("G8: revisions in the history")
        .isLessThan(QUIET_DAYS * revisionsPerDay);
    assertThat(footprint.diskBytes()).as("G8: bytes on the disk").isLessThan(diskBytes * 3 / 2);
    restAndCheckNothingIsLeft();
    Footprint.Heap later = footprint.heap();
    assertThat(later.bytes() - heap.bytes())
        .as("G8: the growth of the heap, with more objects of %s", grownClasses(heap, later))
        .isLessThan(512 << 10);
    assertThat(grownClasses(heap, later).keySet())
        .filteredOn(name -> name.startsWith("io.mooring."))
        .as("G8: classes with ever more objects")
        .isSubsetOf(BOUNDED_LATER);
  }

  @Test
  @Tag("gate")
  void finishedWorkLeavesNoKeyAndNoLease() {
    work(3);
    restAndCheckNothingIsLeft();
  }

  @Test
  @Tag("gate")
  void historyIsCompactedThoughTheMemberRestartsDaily() {
    ClusterMember member = cluster.member(0);
    work(1);
    long daily = footprint.history();
    for (int restart = 0; restart < 9; restart++) {
      member.stop();
      member.restart();
      work(1);
    }
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(footprint.history())
                .as("G8: revisions in the history")
                .isLessThan(7 * daily));
  }

  private void work(int days) {
    for (int i = 0; i < days; i++) {
      team.work(day++);
      passADay();
    }
  }

  private void passADay() {
    cluster.advance(Duration.ofDays(1));
  }

  /**
   * Stops the last release, and checks that then no lease is left, and no key with a day or an id.
   */
  private void restAndCheckNothingIsLeft() {
    team.stopAll();
    for (int i = 0; i < QUIET_DAYS; i++) {
      passADay();
    }
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          passADay(); // some work of the leader follows the real clock, and begins new TTLs
          assertThat(footprint.keyForms())
              .as("G8: keys of finished work")
              .noneMatch(key -> key.contains("#"));
          assertThat(footprint.leases()).as("G8: leases of finished work").isZero();
        });
  }

  /** Returns the classes that have gained an object a day, or more. */
  private static Map<String, Long> grownClasses(Footprint.Heap before, Footprint.Heap after) {
    Map<String, Long> grown = new TreeMap<>(after.objectsByClass());
    grown.replaceAll((name, count) -> count - before.objectsByClass().getOrDefault(name, 0L));
    grown.values().removeIf(growth -> growth < YEAR_DAYS / 2);
    return grown;
  }
}

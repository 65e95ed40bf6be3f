package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.check.Report;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.it.cluster.Workload;
import io.mooring.testing.RawClient.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/**
 * Partitions of larger clusters and bad links, on members with all three engines under a recorded
 * load. Each fault is counted by the bytes that it has let through.
 */
@Tag("full")
@SuppressWarnings("NullAway.Init") // each test starts a cluster of its own size
class NetworkFaultsIT {

  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");
  private static final int CLIENTS = 8;
  private static final int ANSWERS = 200;
  private static final long CALL_TIMEOUT_MS = 2_000;
  private static final Duration FAULT = Duration.ofSeconds(8);

  /** TCP sends a lost segment again after this time, and doubles it with each further loss. */
  private static final long RETRANSMISSION_MS = 200;

  @TempDir Path temp;

  private final long seed = Seed.of("history.seed");
  private final Random random = new Random(seed);
  private final Map<String, Long> counts = new TreeMap<>();
  private ServerCluster cluster;
  private Workload load;
  private int writes;

  private int start(int members) {
    cluster =
        ServerCluster.start(temp, IntStream.range(0, members).mapToObj(this::program).toList());
    load = Workload.start(cluster.clientPorts(), seed, CLIENTS);
    load.awaitAnswers(ANSWERS);
    return cluster.awaitLeader();
  }

  private Program program(int member) {
    return Program.mooring(ENGINES.get(member % ENGINES.size()));
  }

  @AfterEach
  @SuppressWarnings("try") // the statement only closes the resources
  void stop(TestReporter reporter) {
    try (ServerCluster members = cluster;
        Workload clients = load) {
      reporter.publishEntry("-Dhistory.seed=" + seed, counts.toString());
    }
  }

  /**
   * More by hand: {@code -Dsplits=100}. The halves take turns, and each split has new connections.
   */
  @Test
  @Covers({"F9", "R13"})
  @Tag("gate")
  void neitherHalfOfAClusterServes() {
    start(4);
    for (int split = 0; split < Integer.getInteger("splits", Volume.of(1, 3)); split++) {
      cluster.net().heal(false);
      cluster.awaitLeader();
      load.awaitAnswers(CLIENTS);
      separate(Set.of(0, 1 + split % 3));
      assertNoMemberServes(); // while the leader still believes that it leads
      Awaitility.await().until(() -> cluster.leaderNow() < 0);
      assertNoMemberServes();
    }
    judge();
  }

  private void separate(Set<Integer> half) {
    IntStream.range(0, 4)
        .filter(member -> !half.contains(member))
        .forEach(other -> half.forEach(member -> cluster.net().cut(member, other)));
  }

  /** Sends a put and a linearizable get to each member, all at the same time. */
  private void assertNoMemberServes() {
    Map<String, CompletableFuture<Reply<?>>> calls = new TreeMap<>();
    try (Puts puts = new Puts(cluster, CALL_TIMEOUT_MS)) {
      for (int member : List.of(0, 1, 2, 3)) {
        String value = nextValue();
        calls.put("put at " + member, send(() -> puts.put(member, "probe", value)));
        calls.put("get at " + member, send(() -> puts.get(member, "probe", false)));
      }
      calls.forEach((call, reply) -> assertThat(reply.join().ok()).as(call).isFalse());
    }
    counts.merge("refused calls", (long) calls.size(), Long::sum);
  }

  private static CompletableFuture<Reply<?>> send(Supplier<Reply<?>> call) {
    return CompletableFuture.supplyAsync(call, task -> new Thread(task).start());
  }

  /** Each of five members reaches only its two neighbors, with which it is a majority. */
  @Test
  @Covers("F9")
  @Tag("gate")
  void aRingKeepsItsLeader() {
    int leader = start(5);
    long term = cluster.term(leader);
    for (int member = 0; member < 5; member++) {
      cluster.net().cut(member, (member + 2) % 5);
    }
    long cutBytes = cluster.net().passedBytes(leader, (leader + 2) % 5);
    counts.put("writes in the ring", writeFor(FAULT, (leader + 1) % 5));
    assertThat(cluster.net().passedBytes(leader, (leader + 2) % 5)).isEqualTo(cutBytes);
    countTerms(leader, term);
    judge();
  }

  @Test
  @Covers("F10")
  void aBadLinkStopsNeitherWritesNorTheLeader() {
    int leader = start(3);
    int follower = (leader + 1) % 3;
    long term = cluster.term(leader);
    for (int i = 0; i < FAULT.toSeconds(); i++) {
      cluster.net().cut(leader, follower);
      writeFor(Duration.ofSeconds(1), leader);
      cluster.net().heal(random.nextBoolean());
      writeFor(Duration.ofSeconds(1), leader);
      counts.merge("flaps", 1L, Long::sum);
    }
    slowDown("30 % loss", leader, follower, bytes -> retransmissionsMs());
    slowDown("200 ms delay", leader, follower, bytes -> 100 + random.nextInt(201));
    slowDown("1 Mbit/s", leader, follower, bytes -> bytes / 125 + 1);
    countTerms(leader, term);
    judge();
  }

  private long retransmissionsMs() {
    long waitedMs = 0;
    while (random.nextInt(100) < 30 && waitedMs < FAULT.toMillis()) {
      waitedMs += waitedMs + RETRANSMISSION_MS;
    }
    return waitedMs;
  }

  private void slowDown(String fault, int leader, int follower, IntToLongFunction delayMs) {
    long before = cluster.net().passedBytes(leader, follower);
    cluster.net().delay(leader, follower, delayMs);
    cluster.net().delay(follower, leader, delayMs);
    counts.put("writes beside " + fault, writeFor(FAULT, leader));
    long passed = cluster.net().passedBytes(leader, follower) - before;
    assertThat(passed).as(fault).isPositive();
    counts.put("bytes through " + fault, passed);
    cluster.net().heal(true);
    writeFor(Duration.ZERO, follower);
  }

  @Test
  @Covers("F23")
  @Tag("gate")
  void membersChangeWhileLeadersAreKilledAndCutOff() {
    int first = start(3);
    int learner = cluster.announceLearner(first, program(3));
    cluster.kill9(first);
    cluster.restart(learner);
    cluster.restart(first);
    int second = cluster.awaitLeader();
    long learnerId = cluster.memberId(learner);
    cluster.promote(second, learnerId);

    cluster.net().isolate(second);
    int[] others = IntStream.range(0, 4).filter(member -> member != second).toArray();
    int third = cluster.awaitLeaderAmong(others);
    load.awaitAnswers(ANSWERS);
    cluster.remove(third, learnerId);
    cluster.awaitEnd(learner);
    assertThat(cluster.output(learner)).contains("removed");
    counts.put("changes of members", 3L);
    judge();
  }

  /** Writes through a member for some time, and at least once; returns the number of answers. */
  private long writeFor(Duration time, int member) {
    long endNs = System.nanoTime() + time.toNanos();
    long[] answered = {0};
    try (Puts puts = new Puts(cluster, CALL_TIMEOUT_MS)) {
      Awaitility.await("writes")
          .pollInterval(Duration.ofMillis(10))
          .until(() -> {
            answered[0] += puts.put(member, "probe", nextValue()).ok() ? 1 : 0;
            return answered[0] > 0 && System.nanoTime() - endNs > 0;
          });
    }
    return answered[0];
  }

  private String nextValue() {
    return "write" + writes++;
  }

  private void countTerms(int member, long before) {
    long terms = cluster.term(member) - before;
    counts.put("new terms", terms);
    assertThat(terms).as("new terms").isLessThanOrEqualTo(1);
  }

  private void judge() {
    cluster.net().heal(false);
    cluster.awaitLeader();
    load.awaitAnswers(ANSWERS);
    Report report = load.judge();
    assertThat(report.problems()).as("%s", report).isEmpty();
    counts.put("operations", report.count("operations"));
  }
}

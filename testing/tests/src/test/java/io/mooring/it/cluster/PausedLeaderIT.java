package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.check.Operation.Mode;
import io.mooring.check.Report;
import io.mooring.sim.WorkloadRequests;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pauses the leader and resumes it while clients wait for their answers. No reply may contain
 * outdated data. {@code -Dpauses.millis=200,500,…} sets other pauses.
 */
@Tag("gate")
@Tag("full")
class PausedLeaderIT {

  private static final List<Duration> PAUSES =
      Stream.of(System.getProperty("pauses.millis", "200,2000").split(",", -1))
          .map(millis -> Duration.ofMillis(Long.parseLong(millis)))
          .toList();

  /** After a pause of this length, the other members have elected a new leader. */
  private static final Duration REPLACED = Duration.ofMillis(1_900);

  private static final int MEMBERS = 3;
  private static final int CLIENTS = 16;
  private static final int ANSWERS = 150;
  private static final long PATIENCE_MS = 40_000;
  private static final String KEY = "paused";

  @TempDir Path temp;

  @Test
  @Covers({"F7", "P3"})
  void resumedLeaderReturnsNoStaleData(TestReporter reporter) {
    long seed = Seed.of("history.seed");
    List<Program> programs =
        List.of(Program.mooring("lmdb"), Program.mooring("rocksdb"), Program.mooring("memory"));
    try (ServerCluster cluster = ServerCluster.start(temp, programs);
        Workload load = Workload.start(cluster.clientPorts(), seed, CLIENTS)) {
      load.addLoyalClients();
      int replaced = 0;
      for (Duration pause : PAUSES) {
        load.awaitAnswers(ANSWERS);
        int leader = cluster.awaitLeader();
        if (pause.compareTo(REPLACED) > 0) {
          pauseUntilReplaced(cluster, leader, pause);
          replaced++;
        } else {
          pauseBriefly(cluster, leader, pause);
        }
        cluster.awaitLeader();
      }
      load.awaitAnswers(ANSWERS);
      Report report = load.judge();
      reporter.publishEntry("leader paused " + PAUSES, report.toString());
      assertThat(report.problems()).as("-Dhistory.seed=%d %s", seed, report).isEmpty();
      assertThat(report.count("unknown outcomes")).isGreaterThan((long) replaced * CLIENTS / 4);
    }
  }

  /** Pauses the leader, and proves it: for that long, its process uses no processor time. */
  private static void pauseBriefly(ServerCluster cluster, int leader, Duration pause) {
    ProcessHandle process = ProcessHandle.of(cluster.process(leader).pid()).orElseThrow();
    AtomicReference<Duration> previous = new AtomicReference<>(Duration.ZERO);
    cluster.pause(leader);
    Awaitility.await("a process that stands still")
        .during(pause)
        .atMost(pause.plusMillis(PATIENCE_MS))
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> process.info().totalCpuDuration().orElseThrow(),
            used -> used.equals(previous.getAndSet(used)));
    cluster.resume(leader);
  }

  /**
   * Writes through a new leader while the old one is paused. A read that has waited for the old
   * leader must return the new value.
   */
  private static void pauseUntilReplaced(ServerCluster cluster, int leader, Duration pause) {
    int port = cluster.clientPorts().get(leader);
    try (Puts puts = new Puts(cluster, PATIENCE_MS);
        RawClient waiting = new RawClient(port, PATIENCE_MS)) {
      assertThat(read(waiting).ok()).as("connected").isTrue();
      long endNs = System.nanoTime() + pause.toNanos();
      cluster.pause(leader);
      int[] others = IntStream.range(0, MEMBERS).filter(other -> other != leader).toArray();
      int next = cluster.awaitLeaderAmong(others);
      String value = pause.toString();
      assertThat(puts.put(next, KEY, value).ok()).isTrue();
      CompletableFuture<Reply<RangeResponse>> answer =
          CompletableFuture.supplyAsync(() -> read(waiting));
      Awaitility.await().atMost(pause.plusSeconds(5)).until(() -> System.nanoTime() > endNs);
      cluster.resume(leader);
      Reply<RangeResponse> reply = answer.join();
      if (reply.ok()) {
        assertThat(reply.value().getKvs(0).getValue().toStringUtf8()).as("P3").isEqualTo(value);
      }
      assertThat(puts.value(leader, KEY)).isEqualTo(value);
    }
  }

  private static Reply<RangeResponse> read(RawClient client) {
    return client.call(
        "etcdserverpb.KV/Range",
        WorkloadRequests.get(KEY, Mode.LINEARIZABLE, 0),
        RangeResponse.getDefaultInstance());
  }
}

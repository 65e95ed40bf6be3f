package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/** Members with three engines run out of space, or get more writes than they can hold. */
@Tag("faults")
class ExhaustionIT {

  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");
  private static final String OK = "answered";
  private static final String NO_SPACE = "etcdserver: mvcc: database space exceeded";
  private static final int KEYS = 20;
  private static final int WRITERS = 100;
  private static final int HEAP_MIB = 512;
  private static final int QUOTA_MIB = 32;
  private static final long CALL_TIMEOUT_MS = 10_000;

  @TempDir Path temp;

  @Test
  @Covers({"F13", "S20"})
  void membersWithFullDisksElectALeaderAndCleanUp(TestReporter reporter) throws Exception {
    List<Program> programs = new ArrayList<>();
    for (String engine : ENGINES) {
      Path disk = Files.createDirectory(temp.resolve("m" + programs.size()));
      assumeTrue(SmallDisk.canMount(disk), "no mounts of one's own here");
      programs.add(
          new Program(
              engine,
              SmallDisk.around(
                  disk, "300m", Program.mooring(engine, Program.MANUAL_COMPACTION).command())));
    }
    try (ServerCluster cluster = ServerCluster.start(temp, programs)) {
      int first = cluster.awaitLeader();
      int stored = 0;
      try (RawClient client = client(cluster, first)) {
        while (!put(client, stored).equals(NO_SPACE)) {
          assertThat(++stored).as("mebibytes on a disk of 300").isLessThan(400);
        }
      }
      cluster.pause(first);
      int second = cluster.awaitLeaderAmong((first + 1) % 3, (first + 2) % 3);
      cluster.resume(first);
      try (RawClient client = client(cluster, second)) {
        cleanUp(client);
        Awaitility.await().until(() -> put(client, 0).equals(OK));
      }
      assertThat(IntStream.range(0, 3)).allMatch(cluster::isAlive);
      reporter.publishEntry("mebibytes before the alarm", Integer.toString(stored));
    }
  }

  @Test
  @Covers("F14")
  void allMembersRefusePutsAboveTheQuotaUntilTheyAreCleanedUp(TestReporter reporter) {
    List<Program> programs =
        Program.mixed("--quota-backend-bytes=" + (QUOTA_MIB << 20), Program.MANUAL_COMPACTION);
    try (ServerCluster cluster = ServerCluster.start(temp, programs);
        RawClient leader = client(cluster, cluster.awaitLeader())) {
      int stored = 0;
      while (!put(leader, stored).equals(NO_SPACE)) {
        assertThat(++stored).as("mebibytes").isLessThan(2 * QUOTA_MIB);
      }
      reporter.publishEntry("mebibytes before the alarm", Integer.toString(stored));
      for (int member = 0; member < programs.size(); member++) {
        try (RawClient client = client(cluster, member)) {
          assertThat(put(client, stored)).isEqualTo(NO_SPACE);
        }
      }
      cleanUp(leader);
      for (int member = 0; member < programs.size(); member++) {
        try (RawClient client = client(cluster, member)) {
          Awaitility.await().until(() -> put(client, 0).equals(OK));
        }
      }
    }
  }

  private static void cleanUp(RawClient client) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder().setKey(all).setRangeEnd(all).build();
    DeleteRangeResponse deleted =
        client
            .call("etcdserverpb.KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance())
            .value();
    CompactionRequest compact =
        CompactionRequest.newBuilder().setRevision(deleted.getHeader().getRevision()).build();
    client
        .call("etcdserverpb.KV/Compact", compact, CompactionResponse.getDefaultInstance())
        .value();
  }

  /** The others commit twice its heap, and its own clients send more, while it applies nothing. */
  @Test
  @Covers("R28")
  void aFollowerThatCannotApplyOutlivesAnOverload(TestReporter reporter) throws Exception {
    try (ServerCluster cluster =
        ServerCluster.start(
            temp, List.of("lmdb", "rocksdb", "lmdb").stream().map(Program::mooring).toList())) {
      int debugPort = Tools.freePort();
      int follower = 0;
      cluster.kill9(follower);
      int leader = cluster.awaitLeader();
      cluster.becomes(
          follower,
          Program.mooring("lmdb").withJvmFlags("-Xmx" + HEAP_MIB + "m", Debugger.flag(debugPort)));
      cluster.restart(follower);
      cluster.process(follower).awaitOutput("ready to serve client requests");
      Map<String, Integer> outcomes = new ConcurrentHashMap<>();
      try (Debugger debugger = new Debugger(debugPort);
          RawClient ofLeader = client(cluster, leader);
          RawClient ofFollower = client(cluster, follower)) {
        debugger.suspend("apply");
        CompletableFuture<?> overload = putAtOnce(ofFollower, outcomes);
        for (int answered = 0; answered < 2 * HEAP_MIB; ) {
          answered += put(ofLeader, answered % KEYS).equals(OK) ? 1 : 0;
        }
        overload.join();
      }
      reporter.publishEntry("puts through the follower", outcomes.toString());
      assertThat(outcomes).doesNotContainKey(OK);
      try (RawClient client = client(cluster, follower)) {
        Awaitility.await()
            .atMost(Duration.ofMinutes(3))
            .failFast(
                () -> assertThat(cluster.isAlive(follower)).as(cluster.output(follower)).isTrue())
            .until(() -> put(client, 0).equals(OK));
      }
    }
  }

  private static CompletableFuture<?> putAtOnce(RawClient client, Map<String, Integer> outcomes) {
    Runnable writer =
        () ->
            IntStream.range(0, 3).forEach(key -> outcomes.merge(put(client, key), 1, Integer::sum));
    return CompletableFuture.allOf(
        IntStream.range(0, WRITERS)
            .mapToObj(i -> CompletableFuture.runAsync(writer, task -> new Thread(task).start()))
            .toArray(CompletableFuture[]::new));
  }

  /** Returns {@link #OK}, or the error. */
  private static String put(RawClient client, int number) {
    Status status = SmallDisk.putMebibyte(client, number);
    if (status.isOk()) {
      return OK;
    }
    String text = String.valueOf(status.getDescription());
    return text.startsWith("etcdserver: ") ? text : status.getCode().toString();
  }

  private static RawClient client(ServerCluster cluster, int member) {
    return new RawClient(cluster.clientPorts().get(member), CALL_TIMEOUT_MS);
  }
}

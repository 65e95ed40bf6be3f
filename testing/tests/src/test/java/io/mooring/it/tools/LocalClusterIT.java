package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.cli.Terminal;
import io.mooring.it.ServerProcess;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mooring cluster} and {@code mooring demo} as a new user would. */
@Tag("deployments")
class LocalClusterIT {

  private static final int DNS_PORT = 8600;
  private static final int METRICS_PORT = 9600;
  private static final int[] PORTS = {
    2379, 12380, 22379, 22380, 32379, 32380, 8600, 8601, 8602, 9600, 9601, 9602
  };
  private static final int MAX_OFFSET = 380;

  @TempDir Path temp;

  private final int offset = freeOffset();

  /**
   * Returns a port offset at which all ports are free. Parallel runs on one machine get different
   * offsets.
   */
  static int freeOffset() {
    int from = (int) (ProcessHandle.current().pid() % MAX_OFFSET);
    return IntStream.range(0, MAX_OFFSET)
        .map(i -> (from + i) % MAX_OFFSET)
        .filter(candidate -> IntStream.of(PORTS).allMatch(port -> isFree(port + candidate)))
        .findFirst()
        .orElseThrow();
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress("127.0.0.1", port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private Path directory() {
    return temp.resolve("cluster");
  }

  /** Runs a command until it ends. */
  private String cluster(int exitCode, String... words) {
    List<String> arguments = new ArrayList<>(List.of("cluster"));
    arguments.addAll(List.of(words));
    arguments.add(2, "--dir=" + directory());
    try (ServerProcess process = ServerProcess.bare(Map.of(), arguments)) {
      int ended = process.awaitEnd();
      assertThat(ended).as(process.output()).isEqualTo(exitCode);
      return process.output();
    }
  }

  @AfterEach
  void stopWhatRuns() {
    if (Files.exists(directory().resolve("cluster.properties"))) {
      cluster(0, "stop");
    }
  }

  @Test
  void startsInspectsDamagesRepairsAndStopsACluster() {
    String offsetFlag = "--port-offset=" + offset;
    String started =
        cluster(
            0,
            "start",
            offsetFlag,
            "--storage-engine=memory,lmdb,rocksdb",
            "--",
            "--listen-dns=127.0.0.1:" + (DNS_PORT + offset),
            "--listen-metrics-urls=" + ServerProcess.url(METRICS_PORT + offset),
            "--wal-dir=" + temp.resolve("wal"));
    assertThat(started).contains("DNS: 127.0.0.1:" + (DNS_PORT + offset) + ", ");
    assertThat(MetricsPage.of(METRICS_PORT + offset + 2).value("etcd_server_has_leader")).isOne();
    assertThat(started)
        .containsPattern("infra1 .*memory")
        .containsPattern("infra2 .*lmdb")
        .containsPattern("infra3 .*rocksdb")
        .containsOnlyOnce("leader ")
        .contains("--endpoints=http://127.0.0.1:" + (2379 + offset) + ",");
    put(2379 + offset, "before");

    assertThat(cluster(0, "kill", "2")).contains("infra2 killed", "mooring cluster restart 2");
    assertThat(cluster(1, "status")).containsPattern("infra2 +- +stopped");
    assertThat(cluster(1, "kill", "2")).contains("infra2 is not running");
    put(32379 + offset, "without");
    Terminal status = new Terminal();
    assertThat(status.run("status --endpoints 127.0.0.1:" + (2379 + offset))).isEqualTo(1);
    assertThat(status.out())
        .containsPattern("infra2 .* unreachable")
        .containsPattern("infra3 .* MiB");
    String endpoints = "--endpoints=127.0.0.1:" + (2379 + offset);
    new Terminal().output("user add root:secret", endpoints);
    new Terminal().output("auth enable", endpoints);
    assertThat(cluster(0, "restart", "infra2"))
        .containsPattern("infra2 +\\d+ +running")
        .contains("Authentication is enabled");
    new Terminal().output("auth disable --user root:secret", endpoints);
    assertThat(get(22379 + offset, "without")).isEqualTo(1);

    assertThat(cluster(1, "start", "--storage-engine=lmdb"))
        .contains("infra1 is running with the memory engine", "restart 1 --storage-engine lmdb");
    assertThat(cluster(0, "restart", "1", "--storage-engine=lmdb"))
        .containsPattern("infra1 .*lmdb");
    assertThat(directory().resolve("infra1.log")).content().contains("from memory to lmdb");
    assertThat(get(2379 + offset, "before")).isEqualTo(1);

    assertThat(cluster(0, "start", offsetFlag)).contains("infra1 is already running as process");
    assertThat(cluster(1, "start", "--nodes=5")).contains("contains a cluster of 3 members");
    assertThat(cluster(1, "start", "--", "--pre-vote=false")).contains("mooring cluster stop");
    assertThat(cluster(0, "stop")).contains("stopped 3 of 3 members");
    assertThat(cluster(1, "status")).containsPattern("infra1 +- +stopped");
    assertThat(cluster(1, "restart", "1")).contains("no quorum", "mooring cluster start");
  }

  @Test
  void memberThatCannotStartReportsTheReason() throws IOException {
    try (ServerSocket taken = new ServerSocket()) {
      taken.bind(new InetSocketAddress("127.0.0.1", 2379 + offset));
      assertThat(cluster(1, "start", "--nodes=1", "--port-offset=" + offset))
          .contains("infra1", "cannot listen", "--port-offset");
    }
    assertThat(directory()).doesNotExist();
  }

  @Test
  void aFailedStartDoesNotSpoilTheNext() {
    String offsetFlag = "--port-offset=" + offset;
    assertThat(cluster(1, "start", "--nodes=2", offsetFlag, "--", "--engine-option=first=1"))
        .contains("exited; its log ends with:", "first");
    cluster(0, "start", "--nodes=1", offsetFlag);
    put(2379 + offset, "kept");
    cluster(0, "stop");

    assertThat(cluster(1, "start", "--", "--engine-option=second=2"))
        .contains("infra1 exited; its log ends with:", "second")
        .doesNotContain("stopping");
    assertThat(cluster(0, "start", "--storage-engine=memory")).containsPattern("infra1 .*memory");
    assertThat(get(2379 + offset, "kept")).isOne();
  }

  @Test
  void demoEndsWithTheCauseWhenOneMemberCannotStart() throws IOException {
    try (ServerSocket taken = new ServerSocket()) {
      taken.bind(new InetSocketAddress("127.0.0.1", 22379 + offset));
      List<String> words = List.of("demo", "--nodes=2", "--port-offset=" + offset);
      try (ServerProcess demo = ServerProcess.bare(Map.of(), words)) {
        assertThat(demo.awaitEnd()).isOne();
        assertThat(demo.output()).contains("infra2", "cannot listen", "--port-offset");
      }
    }
  }

  @Test
  void demoDoesNotWaitForAMajorityThatHasFailed() throws IOException {
    Path wal = Files.createDirectory(temp.resolve("wal"));
    Files.writeString(wal.resolve("infra2"), "not a directory");
    List<String> words =
        List.of("demo", "--nodes=2", "--port-offset=" + offset, "--", "--wal-dir=" + wal);
    try (ServerProcess demo = ServerProcess.bare(Map.of(), words)) {
      assertThat(demo.awaitEnd()).isOne();
      assertThat(demo.output()).contains("demo: infra2: ", wal.resolve("infra2").toString());
    }
  }

  @Test
  void demoRunsAServiceRegistryAndLeavesNoFilesBehind() throws IOException {
    Path temporary = Files.createDirectory(temp.resolve("tmp"));
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(1, "-Djava.io.tmpdir=" + temporary);
    command.addAll(List.of("demo", "--read-replicas=1", "--regions", "--port-offset=" + offset));
    command.addAll(List.of("--", "--listen-dns", "127.0.0.1:" + (DNS_PORT + offset)));
    try (ServerProcess demo = ServerProcess.run(command, Map.of(), 0)) {
      demo.awaitOutput("Press Ctrl-C");
      assertThat(demo.output()).contains("127.0.0.1:" + (DNS_PORT + offset + 2));
      assertThat(new Terminal().output("status --endpoints 127.0.0.1:" + (2379 + offset)))
          .containsPattern("infra1 .*lmdb")
          .containsPattern("infra2 .*rocksdb")
          .containsPattern("infra3 .*memory")
          .containsPattern("REPLICA .*\ninfra4 +http://127.0.0.1:" + (42379 + offset));
      assertThat(get(42379 + offset, "/namespaces/test/services/")).isEqualTo(2);
      assertThat(get(22379 + offset, "/services/")).isEqualTo(13);
      assertThat(get(2379 + offset, "/namespaces/test/services/")).isEqualTo(2);
      Awaitility.await()
          .until(() -> get(2379 + offset, "/locks/") > 0 && get(2379 + offset, "/shop/") > 20);
      assertThat(new Terminal().output("services cart --endpoints 127.0.0.1:" + (2379 + offset)))
          .containsPattern("cart +10.0.0.\\d+:8080 +UP .* eu\\s")
          .containsPattern("cart +10.0.0.\\d+:8080 +UP .* us\\s");
      assertThat(new CatalogueClient(42379 + offset).get("prefixes").getString("region"))
          .isEqualTo("us");
      CatalogueClient catalogue = new CatalogueClient(2379 + offset);
      Awaitility.await()
          .untilAsserted(() ->
              assertThat(catalogue.each("instances", "framework"))
                  .contains("mooring", "kratos", "kitex", "dubbo"));
      assertThat(catalogue.each("instances?status=DRAINED", "service")).containsExactly("payment");
      assertThat(catalogue.each("skipped", "key")).isEmpty();
      demo.sigterm();
      assertThat(demo.awaitEnd()).isZero();
    }
    try (Stream<Path> left = Files.list(temporary)) {
      assertThat(left.filter(path -> path.getFileName().toString().startsWith("mooring-demo")))
          .isEmpty();
    }
  }

  private static void put(int port, String key) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    try (RawClient client = new RawClient(port)) {
      RawClient.Reply<PutResponse> reply =
          client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
      assertThat(reply.ok()).as("%s", reply.status()).isTrue();
    }
  }

  /** Returns the number of keys that start with a prefix. */
  private static long get(int port, String prefix) {
    byte[] end = prefix.getBytes(java.nio.charset.StandardCharsets.UTF_8);
    end[end.length - 1]++;
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(ByteString.copyFrom(end))
            .build();
    try (RawClient client = new RawClient(port)) {
      RawClient.Reply<RangeResponse> reply =
          client.call("etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance());
      assertThat(reply.ok()).as("%s", reply.status()).isTrue();
      return reply.value().getCount();
    }
  }
}

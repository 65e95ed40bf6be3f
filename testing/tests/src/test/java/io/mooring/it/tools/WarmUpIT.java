package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A warm-up leaves no trace in the member, so the JVM's list of classes tells whether it ran. */
@Tag("deployments")
class WarmUpIT {

  private static final String WARMED_UP = "warm-up received [1-9][0-9]* responses; failures: \\{}";
  private static final String LOAD_GENERATOR = "io.mooring.cli.training.Client ";
  private static final String BENCHMARK = "io.mooring.bench.";

  @TempDir Path directory;

  private final int clientPort = Tools.freePort();
  private final int peerPort = Tools.freePort();

  @Test
  @Tag("gate")
  void aNewMemberWarmsUpWithoutATraceAndARestartedSingleOneServesAtOnce() throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    try (ServerProcess member = start(temporary, "first")) {
      assertThat(loadedClasses("first")).contains(LOAD_GENERATOR).doesNotContain(BENCHMARK);
      assertThat(directory.resolve("first.gc")).content().contains("System.gc()");
      assertThat(member.output())
          .doesNotContain("temporary", "warm-up")
          .containsOnlyOnce("ready to serve");
      assertThat(metrics().lines())
          .contains("etcd_debugging_mvcc_current_revision 1.0")
          .filteredOn(line -> line.startsWith("grpc_server_started_total"))
          .allMatch(line -> line.endsWith(" 0.0"));
      awaitNoDirectoryIn(temporary);
      member.sigterm();
      assertThat(member.awaitEnd()).isZero();
    }
    try (ServerProcess member = start(temporary, "second")) {
      assertThat(member.isAlive()).isTrue();
      assertThat(loadedClasses("second")).contains("io.mooring.").doesNotContain(LOAD_GENERATOR);
      assertThat(directory.resolve("second.gc")).content().doesNotContain("System.gc()");
    }
  }

  @Test
  @Tag("gate")
  void aWarmUpDeletesTheFilesOfAKilledOne() throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    try (ServerProcess member = launch(temporary, "first")) {
      member.awaitOutput("warming up the JVM");
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> loadedClasses("first").contains(LOAD_GENERATOR));
      member.kill9();
    }
    String empty = "--data-dir=" + directory.resolve("other");
    try (ServerProcess member = start(temporary, "second", empty)) {
      assertThat(member.output()).contains("warming up the JVM");
      awaitNoDirectoryIn(temporary);
    }
  }

  @Test
  void aMemberServesWhenItsWarmUpFails() throws Exception {
    try (ServerProcess member = start(Files.createFile(directory.resolve("file")), "first")) {
      assertThat(loadedClasses("first")).contains("RequestWarmUp ").doesNotContain(LOAD_GENERATOR);
      assertThat(member.output()).doesNotContain("warm-up");
      assertThat(metrics()).contains("etcd_server_has_leader 1");
    }
  }

  @Test
  void aRestartedMemberWarmsUpOnlyWhileTheOthersServe() {
    Program warming =
        Program.mooring("lmdb", "--log-level=debug").withJvmFlags("-Dmooring.warmUp=true");
    try (ServerCluster cluster = ServerCluster.start(directory, Program.mooring("lmdb"), 3)) {
      cluster.sigterm(0);
      cluster.awaitLeaderAmong(1, 2);
      cluster.becomes(0, warming);
      cluster.restart(0);
      cluster.process(0).awaitOutput("ready to serve");
      assertThat(cluster.process(0).output()).containsPattern(WARMED_UP);

      cluster.kill9(1);
      cluster.kill9(2);
      cluster.becomes(1, warming);
      cluster.restart(1);
      cluster.process(1).awaitOutput("ready to serve");
      assertThat(cluster.process(1).output()).doesNotContain("warm-up received");
    }
  }

  @Test
  @Tag("gate")
  void aNewReadReplicaWarmsUpOnceBeforeItServes() {
    Program warming =
        Program.mooring("lmdb", "--read-replica", "--log-level=debug")
            .withJvmFlags("-Dmooring.warmUp=true");
    try (ServerCluster cluster = ServerCluster.start(directory, Program.mooring("lmdb"), 1)) {
      int replica = cluster.addReplica(warming);
      cluster.process(replica).awaitOutput("ready to serve");
      assertThat(cluster.process(replica).output())
          .containsPattern(WARMED_UP)
          .containsOnlyOnce("warming up the JVM");
    }
  }

  @Test
  @Tag("gate")
  void aMemberWithTlsWarmsUpWithTlsAndALogin() throws IOException {
    String url = "https://127.0.0.1:" + clientPort;
    try (ServerProcess member =
        start(
            directory,
            "first",
            "--auto-tls",
            "--log-level=debug",
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url)) {
      assertThat(member.output()).containsPattern(WARMED_UP);
      assertThat(loadedClasses("first"))
          .contains("ProductionSettings$Auth ", "sun.security.ssl.Finished ")
          .doesNotContain(BENCHMARK);
    }
  }

  /** A member deletes its native libraries just after it logs that it is ready. */
  private static void awaitNoDirectoryIn(Path temporary) {
    Awaitility.await()
        .untilAsserted(() -> assertThat(temporary).isDirectoryNotContaining(Files::isDirectory));
  }

  private ServerProcess start(Path temporary, String run, String... flags) {
    return launch(temporary, run, flags).whenReady("ready to serve");
  }

  private ServerProcess launch(Path temporary, String run, String... flags) {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    // An AOT cache loads all of its classes at startup, whether or not they are used.
    command.removeIf(flag -> flag.startsWith("-XX:AOTCache="));
    command.addAll(
        command.indexOf("-jar"),
        List.of(
            "-Dmooring.warmUp=true",
            "-Djava.io.tmpdir=" + temporary,
            "-Xlog:gc:file=" + directory.resolve(run + ".gc"),
            "-Xlog:class+load:file=" + directory.resolve(run)));
    command.addAll(
        List.of(
            "--storage-engine=memory",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=" + ServerProcess.url(clientPort),
            "--advertise-client-urls=" + ServerProcess.url(clientPort),
            "--listen-peer-urls=" + ServerProcess.url(peerPort)));
    command.addAll(List.of(flags));
    return ServerProcess.run(command, Map.of(), clientPort);
  }

  private String loadedClasses(String run) throws IOException {
    return Files.readString(directory.resolve(run));
  }

  private String metrics() throws IOException, InterruptedException {
    URI page = URI.create(ServerProcess.url(clientPort) + "/metrics");
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(page).build(), BodyHandlers.ofString())
        .body();
  }
}

package io.mooring.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.ClientBuilder;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The settings of the builder, and what it says about wrong ones. */
@Tag("gate")
class BuilderIT {

  @Test
  void flagsReachTheirMembers() {
    try (MooringCluster cluster =
            MooringCluster.builder()
                .members(2)
                .flag("election-timeout", "3000")
                .flag("--max-request-bytes", "2048")
                .flag(1, "max-request-bytes", "8192")
                .flag(1, "log-level", "error")
                .start();
        Jetcd strict = new Jetcd(cluster.member(0));
        Jetcd generous = new Jetcd(cluster.member(1))) {
      String large = "x".repeat(4096);

      assertThatThrownBy(() -> strict.put("key", large)).hasMessageContaining("too large");
      generous.put("key", large);

      assertThat(cluster.member(0).logs()).contains("member m0 is ready").doesNotContain(" m1  ");
      assertThat(cluster.member(1).logs()).isEmpty();
      assertThat(cluster.endpoints())
          .isEqualTo(cluster.member(0).clientUrl() + "," + cluster.member(1).clientUrl());
    }
  }

  @Test
  void wrongSettingsAreNamed() {
    assertRefused(MooringCluster.builder().flag("max-txn-op", "1"), "max-txn-ops");
    assertRefused(MooringCluster.builder().members(2).flag(1, "max-txn-ops", "many"), "many");
    assertRefused(MooringCluster.builder().flag("log-level", "loud"), "loud");
    assertRefused(MooringCluster.builder().engine("bolt"), "rocksdb");
    assertRefused(MooringCluster.builder().memoryBudget(1), "32 MiB");
    assertRefused(
        MooringCluster.builder().flag(1, "pre-vote", "false"), "valid member indexes are 0 to 0");
    assertRefused(MooringCluster.builder().user("app", "x".repeat(73)), "72 bytes");
    assertThatIllegalArgumentException().isThrownBy(() -> MooringCluster.start(0));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MooringCluster.builder().flag("--data-dir", "data"))
        .withMessage("data-dir: this flag is managed by the test kit and cannot be set");
  }

  @Test
  void aMemberThatCannotStartSaysWhy() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getAllByName("127.0.0.1")[0])) {
      String url = "http://127.0.0.1:" + taken.getLocalPort();
      MooringCluster.Builder builder =
          MooringCluster.builder().members(3).flag(2, "listen-metrics-urls", url);

      assertThatIllegalStateException()
          .isThrownBy(builder::start)
          .withMessageStartingWith("m2 cannot start: listen-metrics-urls: " + url);
    }
  }

  @Test
  void aClosedClusterKeepsOnlyItsLogs() {
    MooringCluster cluster = MooringCluster.start();

    Thread.currentThread().interrupt(); // as after a timeout of JUnit
    cluster.close();
    cluster.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(cluster.logs()).contains("is ready");
    assertThat(cluster.member(0).isRunning()).isFalse();
    assertThatIllegalStateException().isThrownBy(cluster::reset).withMessageContaining("closed");
  }

  @Test
  void aCertificateLogsItsUserIn() throws Exception {
    ClientCertificates app;
    try (MooringCluster cluster =
        MooringCluster.builder().mutualTls().user("app", "secret", "/app/").start()) {
      app = cluster.certificates("app");
      try (Jetcd client = new Jetcd(secure(cluster, app))) {
        connect(client);
        client.put("/app/key", "1");
        assertThatThrownBy(() -> client.get("/other")).hasMessageContaining("permission denied");
      }

      HttpRequest health =
          HttpRequest.newBuilder(cluster.clientUrls().get(0).resolve("/health")).build();
      HttpClient root =
          HttpClient.newBuilder().sslContext(cluster.certificates().sslContext()).build();
      assertThat(root.send(health, HttpResponse.BodyHandlers.ofString()).body()).contains("true");
    }
    assertThat(app.keyFile()).doesNotExist();
  }

  @Test
  void allEnginesServeInOneClusterAndKeepTheirData() {
    try (MooringCluster cluster =
        MooringCluster.builder()
            .members(3)
            .engine("lmdb")
            .flag(1, "storage-engine", "rocksdb")
            .flag(2, "storage-engine", "memory")
            .start()) {
      try (Jetcd client = new Jetcd(cluster.leader())) {
        client.put("key", "1");
      }

      cluster.members().forEach(ClusterMember::restart);

      List<String> engines = List.of("lmdb", "rocksdb", "memory");
      for (int index = 0; index < engines.size(); index++) {
        try (Jetcd client = new Jetcd(cluster.member(index))) {
          assertThat(client.get("key")).isEqualTo("1");
        }
        assertThat(cluster.member(index).logs()).contains("storage engine " + engines.get(index));
      }
    }
  }

  @Test
  void aChildProcessDoesTheSameAndEndsWithItsCluster() throws Exception {
    List<ProcessHandle> children;
    try (MooringCluster cluster =
        MooringCluster.builder()
            .members(3)
            .mutualTls()
            .user("two words", "+%é\n", "/a b/", "")
            .childProcess("-Xmx256m")
            .start()) {
      children = ProcessHandle.current().children().toList();
      assertThat(children).hasSize(1);
      ClusterMember first = cluster.member(0);
      try (Jetcd client = new Jetcd(secure(cluster, cluster.certificates("two words")))) {
        connect(client);
        client.putLeased("key", Duration.ofMinutes(1));
        cluster.partition(cluster.member(2));
        cluster.advance(Duration.ofMinutes(2));
        assertThat(client.getLocal("key")).isNull();
      }
      cluster.reset();

      assertThat(first.logs()).contains("is ready");
      assertThatIllegalArgumentException().isThrownBy(() -> cluster.advance(Duration.ofDays(-1)));
    }
    assertThat(children).noneMatch(ProcessHandle::isAlive);
  }

  @Test
  void aChildThatCannotStartShowsItsOutput() {
    assertThatIllegalStateException()
        .isThrownBy(MooringCluster.builder().childProcess("-XX:+NoSuchOption")::start)
        .withMessageContaining("the child JVM exited with status 1")
        .withMessageContaining("NoSuchOption");
  }

  private static ClientBuilder secure(MooringCluster cluster, ClientCertificates files)
      throws SSLException {
    return Jetcd.builder(cluster.member(0))
        .authority("localhost")
        .sslContext(tls ->
            tls.trustManager(files.caFile().toFile())
                .keyManager(files.certificateFile().toFile(), files.keyFile().toFile()));
  }

  /** On a loaded machine the first handshake of a JVM can outlast the client's 10 s. */
  private static void connect(Jetcd client) {
    Jetcd.await().ignoreExceptions().until(() -> client.get("/app/absent") == null);
  }

  private static void assertRefused(MooringCluster.Builder builder, String reason) {
    assertThatIllegalArgumentException().isThrownBy(builder::start).withMessageContaining(reason);
  }
}

package io.mooring.cli.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Delete;
import io.mooring.client.MooringClient;
import io.mooring.testing.TestCluster;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mooring snapshot save} into a directory, from real members. */
@Tag("gate")
class SaveCommandTest {

  private final Terminal terminal = new Terminal();
  private TestCluster cluster;
  private Path backups;

  @BeforeEach
  void prepare(@TempDir Path directory) throws IOException {
    cluster = new TestCluster(directory);
    backups = Files.createDirectory(directory.resolve("backups"));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private String save(int hour, int keep) {
    terminal.environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + cluster.clientPort("a")));
    terminal.at(Instant.parse(String.format(Locale.ROOT, "2030-01-01T%02d:00:00Z", hour)));
    return terminal.output("snapshot save --keep " + keep, backups.toString());
  }

  private List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(backups)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  private double lastBackupMetric() throws IOException {
    String name = "mooring_backup_last_timestamp_seconds ";
    URI page = URI.create("http://127.0.0.1:" + cluster.clientPort("a") + "/metrics");
    try (InputStream in = page.toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith(name))
          .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
          .findAny()
          .orElseThrow();
    }
  }

  @Test
  void onlyOlderBackupsOfTheSameHistoryAreDeleted() throws IOException {
    cluster.start("a");
    cluster.put("a", "k");
    String own =
        String.format(Locale.ROOT, "mooring-%x-", cluster.status("a").getHeader().getClusterId());
    String predecessor = own + "20200101T000000Z-r900.db";
    String otherCluster = "mooring-abc-20200101T000000Z-r1.db";
    String copy = own + "20200101T000000Z-r1.db.copy";
    for (String name : List.of(predecessor, otherCluster, copy)) {
      Files.createFile(backups.resolve(name));
    }
    assertThat(lastBackupMetric()).isZero();
    long began = Instant.now().getEpochSecond();

    save(5, 2);
    save(6, 2);
    assertThat(save(1, 2)).as("the clock has jumped back").contains("deleted ", "T050000Z");

    assertThat(names())
        .containsExactlyInAnyOrder(
            predecessor,
            otherCluster,
            copy,
            own + "20300101T060000Z-r2.db",
            own + "20300101T010000Z-r2.db");
    assertThat(terminal.err()).contains("higher revision").doesNotContain("may be stale");
    assertThat(lastBackupMetric()).isGreaterThanOrEqualTo(began);
    assertThatThrownBy(() -> terminal.run("snapshot save --keep 2", backups + "/absent"))
        .hasMessageContaining("requires an existing directory");
  }

  @Test
  void theBackupOfAnEmptyStoreIsNotStale() throws IOException {
    cluster.start("a");
    save(1, 1);
    save(2, 1);
    assertThat(terminal.err()).doesNotContain("may be stale");
    assertThat(names()).singleElement().asString().contains("T020000Z");

    try (MooringClient client = MooringClient.connect("127.0.0.1:" + cluster.clientPort("a"))) {
      BlockingClient store = client.blocking();
      store.put("k", "");
      store.compact(store.execute(Delete.key("k")).revision());
    }
    save(3, 1);
    assertThat(terminal.err()).doesNotContain("may be stale");
    assertThat(names()).singleElement().asString().contains("T030000Z");
  }

  @Test
  void thePartOfAKilledSaveIsDeletedButNotThatOfARunningOne() throws IOException {
    cluster.start("a");
    Path killed =
        Files.createFile(backups.resolve("mooring-1-20200101T000000Z-r1.db.12345678.part"));
    Path running = Files.createFile(backups.resolve("other.db.87654321.part"));
    Path foreign = Files.createFile(backups.resolve("film.12345678.part"));
    try (FileChannel writer = FileChannel.open(running, StandardOpenOption.WRITE)) {
      writer.lock();
      save(1, 1);
    }
    assertThat(killed).doesNotExist();
    assertThat(List.of(running, foreign)).allMatch(Files::exists);
  }

  @Test
  void aBackupThatCannotFitDeletesNothing() throws IOException {
    cluster.start("a");
    save(1, 2);
    save(2, 2);
    List<String> before = names();

    assertThatThrownBy(
            () -> terminal.run("snapshot save --keep 1 --min-free 100", backups.toString()))
        .hasMessageContainingAll("not enough disk space in " + backups, "--min-free 100");

    assertThat(names()).containsExactlyInAnyOrderElementsOf(before);
  }

  @Test
  void aBackupThatABalancerFetchesFromALaggingMemberDisplacesNone(@TempDir Path elsewhere)
      throws IOException {
    cluster.start("a");
    cluster.put("a", "k");
    save(1, 1);
    Vertx vertx = Vertx.vertx();
    try (TestCluster lagging = new TestCluster(elsewhere)) {
      lagging.start("a");
      int port = balancer(vertx, cluster.clientPort("a"), lagging.clientPort("a"));
      terminal.environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + port));
      terminal.at(Instant.parse("2030-01-01T02:00:00Z"));

      terminal.output("snapshot save --keep 1", backups.toString());

      assertThat(terminal.err()).contains("may be stale");
      assertThat(names())
          .as("both are named after the revision that the leader confirmed")
          .hasSize(2)
          .allMatch(name -> name.endsWith("-r2.db"));
    } finally {
      vertx.close().await();
    }
  }

  /**
   * Starts a balancer that leads the two connections on which the command checks the member (its
   * status, and a read) to one port, and the download to another.
   */
  private static int balancer(Vertx vertx, int firstPort, int laterPort) {
    AtomicInteger connections = new AtomicInteger();
    NetClient toMembers = vertx.createNetClient();
    return vertx
        .createNetServer()
        .connectHandler(client -> {
          client.pause();
          toMembers
              .connect(connections.incrementAndGet() <= 2 ? firstPort : laterPort, "127.0.0.1")
              .onSuccess(member -> {
                client.pipeTo(member);
                member.pipeTo(client);
              });
        })
        .listen(0, "127.0.0.1")
        .await()
        .actualPort();
  }

  @Test
  void withoutALeaderABackupIsMadeButDisplacesNone() throws IOException {
    cluster.found("a", "b");
    save(1, 1);
    double metric = lastBackupMetric();
    cluster.stop("b");
    TestCluster.until(() -> cluster.status("a").getLeader() == 0);
    TestCluster.until(() -> Instant.now().getEpochSecond() > metric);

    save(2, 1);

    assertThat(terminal.err()).contains("may be stale");
    assertThat(names()).hasSize(2);
    assertThat(lastBackupMetric()).isEqualTo(metric);
  }
}

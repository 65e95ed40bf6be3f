package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.cli.Terminal;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The page Cluster and engines, in a browser. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class ClusterPageIT {

  private static final String MARKUP = "<img src=x onerror=alert(1)>";

  @Test
  void aFollowerShowsAllEnginesAndMovesTheLeader(Browser browser, ConsoleCluster cluster) {
    int leader = cluster.leader();
    int next = (leader + 2) % 3;
    String id = Long.toHexString(cluster.servers().memberId(next));
    browser.open(cluster.url((leader + 1) % 3), "cluster?member=" + id);
    browser.awaitText(".engines thead", "lmdb", "rocksdb", "memory");
    assertThat(browser.text(".engines tbody"))
        .contains("Disk usage", "Heap", "Backlog")
        .as("figures that depend on a member's clients, role, disk or uptime")
        .doesNotContain("Read", "Write", "Log fsync", "commit", "Disk free", "Limit", "Compacted");
    browser.awaitText(".member-card.selected", id, "Follower", "Data", "Disk free", "Log fsync");
    String name = browser.text(".member-card.selected h2");
    cluster.put("/busiest", "from the same address as the browser");
    browser.awaitText("mc-busiest-clients", "Includes this console");

    browser.press("Make leader: " + name);
    browser.press("Cancel");
    assertThat(cluster.leader()).isEqualTo(leader);
    browser.press("Make leader: " + name);
    browser.press("Transfer leadership");
    browser.awaitText(".member-card.leads", id);
    browser.awaitText(".terms tbody tr:first-child", name);
    assertThat(cluster.leader()).isEqualTo(next);
    browser.checkAccessibility();
  }

  @Test
  void aDownloadedBackupRestores(Browser browser, ConsoleCluster cluster, @TempDir Path temp)
      throws Exception {
    String value = "v".repeat(1_000_000);
    cluster.put("/backup/key", value);
    Path downloads = Files.createDirectory(temp.resolve("downloads"));
    browser.downloadTo(downloads);
    browser.open(cluster.url(0), "cluster");
    browser.press("Download backup");
    browser.press("Download");
    Path file =
        await()
            .until(
                () -> {
                  try (Stream<Path> files = Files.list(downloads)) {
                    return files.filter(each -> each.toString().endsWith(".db")).findAny();
                  }
                },
                Optional::isPresent)
            .orElseThrow();

    Path data = temp.resolve("restored");
    new Terminal()
        .output(
            "snapshot",
            List.of("restore", file.toString(), "--data-dir=" + data, "--storage-engine=lmdb"));
    try (TestNode node = TestNode.start(data, "lmdb")) {
      JsonClient restored = new JsonClient(node.clientPort());
      assertThat(restored.rpc("kv/range", JsonClient.key("/backup/key")).encode())
          .contains(JsonClient.base64(value));
    }
  }

  @Test
  void onlyRootSeesKeysAndActionsAndAllSeeAMemberThatIsDown(Browser browser) {
    try (MooringCluster cluster =
        MooringCluster.builder()
            .members(3)
            .user("root", "root")
            .user("ann", "ann", "/ann/")
            .flag("warning-unary-request-duration", "1ns")
            .start()) {
      URI url = cluster.leader().clientUrl();
      JsonClient root = new JsonClient(url).login("root", "root");
      // A member describes only 200 slow requests per second, and the next put must be one.
      for (int i = 0; i < 150; i++) {
        root.put("/many/" + i, "v" + i, 0);
      }
      root.put("/secret/" + MARKUP, "v", 0);
      String stopped = cluster.followers().get(0).name();
      cluster.followers().get(0).kill();

      browser.allowFailedRequests();
      browser.open(url.toString(), "cluster");
      browser.logIn("ann");
      browser.awaitText(".member-card.down", stopped, "Unreachable");
      browser.awaitText("main", "No metrics from " + stopped, "Requires the root role");
      assertThat(browser.text("main"))
          .doesNotContain("secret", "Busiest clients", "Make leader", "Download backup");

      browser.script("sessionStorage.clear()");
      browser.open(url.toString(), "cluster");
      browser.logIn("root");
      browser.awaitText(
          ".slow-requests", "PUT", "/secret/" + MARKUP, "from user root at 127.0.0.1");
      browser.press("Requests");
      browser.awaitText(
          "mc-busiest-clients", "root", "127.0.0.1", "Member " + stopped + " did not respond");
      browser.awaitText("mc-busiest-clients td:nth-child(7)", "–");
      // It waits for no leader and sorts many keys, so the reading is most of its time.
      JsonObject smallRead =
          JsonClient.key("/many/")
              .put("range_end", JsonClient.key("/many0").getString("key"))
              .put("sort_target", "VALUE")
              .put("limit", 1)
              .put("serializable", true);
      await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(() -> {
            root.rpc("kv/range", smallRead);
            assertThat(browser.text(".causes")).contains("The response was small");
          });
      assertThat(browser.text(".causes")).doesNotContain("many keys or large values");
      assertThat(browser.script("return document.querySelector('main img')")).isNull();
      browser.checkAccessibility();
    }
  }
}

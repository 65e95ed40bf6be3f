package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.testing.JsonClient;
import io.mooring.testing.Sources;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Creates the problems that docs/operate/diagnosis.md describes, and runs the page's commands. Each
 * must print the page's output, apart from numbers, units and column widths.
 */
@Tag("gate")
class DiagnosisPageTest {

  private static final Pattern EXAMPLE =
      Pattern.compile("(?m)^ {4}\\$ mooring (.+)\n((?: {4}.+\n)*)");

  @Test
  void theCommandsFindTheProblems(@TempDir Path data, @TempDir Path backups) {
    try (TestNode member =
        TestNode.start(data, "lmdb", "--quota-backend-bytes=2GiB", "--bcrypt-cost=4")) {
      URI url = URI.create("http://127.0.0.1:" + member.clientPort());
      Terminal terminal =
          new Terminal()
              .environment(Map.of("ETCDCTL_ENDPOINTS", url.toString(), "ETCDCTL_USER", "root:pw"));

      enableAuthentication(terminal);
      removeInstances(terminal);
      createLoad(url);
      String revision =
          new JsonClient(url)
              .login("root", "pw")
              .rpc("kv/range", JsonClient.key("/"))
              .getJsonObject("header")
              .getString("revision");

      String page = Sources.read(Sources.root().resolve("docs/operate/diagnosis.md"));
      List<MatchResult> examples = EXAMPLE.matcher(page).results().toList();
      assertThat(examples).hasSizeGreaterThan(6);
      for (MatchResult example : examples) {
        String command =
            example
                .group(1)
                .replace("save ", "save " + backups + "/")
                .replaceFirst("^compact \\d+", "compact " + revision);
        assertThat(shape(terminal.output(command)))
            .as(example.group(1))
            .contains(shape(example.group(2).replace("    ...\n", "")));
      }
      assertThat(terminal.output("du")).containsPattern("\\(total\\) .* 0 B\n");
    }
  }

  private static void enableAuthentication(Terminal root) {
    for (String user : List.of("root", "report", "shop")) {
      root.output("user add " + user + ":pw");
      root.output("user grant-role " + user + " root");
    }
    root.output("auth enable");
  }

  private static void removeInstances(Terminal root) {
    for (String id : List.of("10.0.0.1:80", "10.0.0.2:80")) {
      root.output("put /services/pay/" + id, instance(id));
    }
    root.output("deregister pay 10.0.0.1:80 --user shop:pw");
    root.output("del /services/pay/10.0.0.2:80");
    root.output("put --ttl 2s /services/pay/10.0.0.3:80", instance("10.0.0.3:80"));
    await()
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> root.output("services --departed pay").contains("lease expired"));
  }

  private static String instance(String address) {
    return JsonObject.of("Addr", address).encode();
  }

  private static void createLoad(URI url) {
    JsonClient report = new JsonClient(url).login("report", "pw");
    report.put("/jobs/results/1", "x".repeat(100_000), 0);
    for (int i = 0; i < 5; i++) {
      report.put("/jobs/state", "x".repeat(100_000), 0);
      report.rpc("kv/range", JsonClient.key("/jobs/results/1"));
    }
    JsonClient shop = new JsonClient(url).login("shop", "pw");
    shop.put("/services/shop/1", "x".repeat(1_000), 0);
    for (int i = 0; i < 200; i++) {
      shop.rpc("kv/range", JsonClient.key("/services/shop/1"));
    }
  }

  private static String shape(String output) {
    return output.replaceAll("\\d[\\d.]*( (?:[KMG]i)?B)?", "N").replaceAll("\\s+", " ").strip();
  }
}

package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.Sources;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The scripts of docs/guides/other-languages.md. */
@Tag("gate")
class ShellExampleIT {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @Test
  void oneScriptRegistersAndRenewsWhileTheOtherFollows(@TempDir Path data) {
    Tools.need("curl", "curl");
    Tools.need("jq", "jq");
    try (TestNode member = TestNode.start(data, "memory");
        ServerProcess follower = script("follow", member, "pay")) {
      follower.awaitOutput("[]");
      try (ServerProcess instance = script("register", member, "pay", "pay-1", "http://h:8080")) {
        follower.awaitOutput("[\"h:8080\"]");
        await()
            .atMost(PATIENCE)
            .until(() ->
                MetricsPage.get(member.clientPort(), "/metrics")
                    .contains("code=\"200\",type=\"renewal\""));
        instance.sigterm();
        instance.awaitEnd();
      }
      await().atMost(PATIENCE).until(() -> follower.output().endsWith("[]\n"));
      assertThat(new CatalogueClient(member.clientPort()).each("instances", "id")).isEmpty();
    }
  }

  private static ServerProcess script(String name, TestNode member, String... arguments) {
    Path file = Sources.root().resolve("examples/shell").resolve(name);
    List<String> command =
        new ArrayList<>(List.of("sh", file.toString(), ServerProcess.url(member.clientPort())));
    command.addAll(List.of(arguments));
    return ServerProcess.run(command, Map.of("no_proxy", "*"), 0);
  }
}

package io.mooring.it.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A {@code MOORING_} variable that an image sets must not defeat the user's in silence. */
@Tag("gate")
class ShadowedVariableIT {

  @TempDir Path directory;

  @Test
  void theStartSaysSoAtEveryLogLevel() throws Exception {
    Path file = Files.writeString(directory.resolve("image.yml"), "log-level: error\n");
    try (ServerProcess server =
        ServerProcess.bare(
            Map.of("MOORING_CONFIG_FILE", file.toString(), "ETCD_CONFIG_FILE", "user.yml"),
            List.of(
                "--data-dir=" + directory.resolve("data"),
                "--storage-engine=memory",
                "--listen-client-urls=" + ServerProcess.url(0),
                "--advertise-client-urls=" + ServerProcess.url(0),
                "--listen-peer-urls=" + ServerProcess.url(0)))) {
      server.awaitOutput("ready to serve client requests");
      assertThat(server.output())
          .contains("\"user.yml\": is ignored: environment MOORING_CONFIG_FILE sets");
    }
  }
}

package io.mooring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ConsoleUrlTest {

  @Test
  void itIsWhereABrowserReachesTheMember() {
    assertThat(url("--name=a")).contains("http://localhost:2379/console/");
    assertThat(
            url(
                "--listen-client-urls=http://0.0.0.0:81",
                "--advertise-client-urls=http://kv.example:81"))
        .contains("http://kv.example:81/console/");
    assertThat(url("--listen-client-http-urls=http://[::1]:82"))
        .contains("http://[::1]:82/console/");
  }

  @Test
  void thereIsNoneWithoutAConsole() {
    assertThat(url("--console=false")).isEmpty();
  }

  private static Optional<String> url(String... flags) {
    Settings settings = Settings.resolve(CommandLineParser.parse(flags).flags(), Map.of());
    return ConsoleUrl.of(NodeConfig.read(settings, Set.of("lmdb", "memory", "rocksdb")));
  }
}

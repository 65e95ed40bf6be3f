package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.config.ConfigException;
import io.mooring.config.ConfigTestKit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigCommandTest {

  private static final Path MODULE = Path.of("").toAbsolutePath();

  @TempDir Path directory;

  private static String run(Map<String, String> environment, String... arguments) {
    return new Terminal().environment(environment).output("config", arguments);
  }

  @Test
  void showNamesValueOriginAndDefault() throws Exception {
    String file = ConfigTestKit.file(directory, "election-timeout: 2000\nmax-wals: 3\n");
    String shown =
        run(
            Map.of("ETCD_HEARTBEAT_INTERVAL", "200"),
            "show",
            "--name=m1",
            "--config-file",
            file,
            "--listen-client-urls=http://127.0.0.1:1",
            "--advertise-client-urls=http://a:1",
            "--discovery-password=secret");
    assertThat(shown.lines().map(line -> line.replaceAll(" +", " ")))
        .contains(
            "SETTING VALUE SET BY DEFAULT",
            "name m1 flag --name default",
            "data-dir m1.mooring default -",
            "heartbeat-interval 200 environment ETCD_HEARTBEAT_INTERVAL 100",
            "election-timeout 2000 " + file + " 1000",
            "max-txn-ops 128 default 128",
            "max-wals 3 " + file + " (no effect) 5");
    assertThat(shown).doesNotContain("secret");
  }

  @Test
  void showRefusesWhatAStartWouldRefuse() {
    assertThatThrownBy(() -> run(Map.of(), "show", "--heartbeat-interval=0"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("heartbeat-interval");
  }

  @Test
  void theReferencePageIsUpToDate() throws Exception {
    assertThat(Files.readString(MODULE.resolveSibling("docs/reference/flags.md")))
        .as("write it again: ./mooring config reference > docs/reference/flags.md")
        .isEqualTo(run(Map.of(), "reference"));
  }

  @Test
  void theSampleFileIsUpToDateAndHasTheDefaults() throws Exception {
    String sample = run(Map.of(), "sample");
    assertThat(Files.readString(MODULE.resolveSibling("conf/all-settings.yml")))
        .as("write it again: ./mooring config sample > conf/all-settings.yml")
        .isEqualTo(sample);
    String all = ConfigTestKit.file(directory, sample.replaceAll("(?m)^#(?! )", ""));
    assertThat(ConfigTestKit.read("--config-file", all))
        .isEqualTo(ConfigTestKit.read("--storage-engine=lmdb"));
  }
}

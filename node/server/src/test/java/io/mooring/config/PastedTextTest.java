package io.mooring.config;

import static io.mooring.config.ConfigTestKit.file;
import static io.mooring.config.ConfigTestKit.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Text that a user clearly did not mean literally causes a warning, or explains an error. */
class PastedTextTest {

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      value = {
        "--name=\u201cm1\u201d | enclosing quotes",
        "--name='m1' | enclosing quotes",
        "--name=m\u00a01 | non-breaking",
        "--name=m1\u200b | zero-width",
        "--name=m1 # first | comment",
        "--name=--pre-vote | another setting",
        "--name=m1 log-level:debug | another setting",
        "--name=${HOSTNAME:-m1} | taken literally",
        "--name=$HOSTNAME | taken literally",
        "--name=$(POD_NAME) | taken literally",
        "--name=%COMPUTERNAME% | taken literally",
        "--name={{ .Values.name }} | taken literally",
        "--name=<member name> | taken literally",
        "--initial-cluster-token=\"hunter2\" | enclosing quotes",
        "--initial-cluster-token=${hunter2} | taken literally",
        "--initial-cluster-token=hunter2\ufeff | invisible",
        "^--initial-cluster-token=hunter2\r^ | whitespace",
      })
  void anAcceptedValueCausesAWarning(String flag, String warning) {
    assertThat(read(flag).warnings())
        .singleElement()
        .asString()
        .contains(warning)
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--dns-prefixes=/Ann\u2019s data \u2013 2027/,/caf\u00e9/",
        "--dns-prefixes=/\u6570\u636e\uff1a\u751f\u4ea7/",
        "--log-outputs=\u00abprod\u00bb/2026\u20132027.log",
        "--name=a#1",
        "--initial-cluster-token=$ECRET\u2013${x} # '",
      })
  void aPlausibleValueCausesNone(String flag) {
    assertThat(read(flag).warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"$DATA", "disk # 2", "{{prod}}"})
  void anExistingPathCausesNone(String name) throws Exception {
    Path path = directory.resolve(name);
    assertThat(read("--data-dir=" + path).warnings()).hasSize(1);
    Files.createDirectory(path);
    assertThat(read("--data-dir=" + path).warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "#\u00a0comment\nname:\u00a0m1\ndata-dir: data\n",
        "data-dir: data\nname:\u00a0m1\nlog-level: info\n",
        "\nname:\u00a0m1\n",
      })
  void aYamlErrorNamesTheLineWithANoBreakSpace(String yaml) throws Exception {
    String file = file(directory, yaml);
    assertThatThrownBy(() -> read("--config-file", file))
        .hasMessageContaining("on line 2, character 6 is a non-breaking");
  }

  @Test
  void anErrorExplainsTheCharacter() throws Exception {
    assertThatThrownBy(() -> read("--log-level=info\u201d"))
        .hasMessageContaining("character 5 is a curly quote");
    assertThatThrownBy(() -> read("--listen-client-urls=http\uff1a//localhost:2379"))
        .hasMessageContaining("full-width");
    assertThatThrownBy(() -> read("\u2013name", "m1")).hasMessageContaining("typographic dash");
    assertThatThrownBy(() -> read("--data\u2011dir=x")).hasMessageContaining("typographic dash");
    assertThatThrownBy(() -> read(Map.of("ETCD_LOG_LEVEL", "\"info\"")))
        .hasMessageContaining("enclosing quotes");
    assertThatThrownBy(() -> read("--config-file", file(directory, "\u00a0name: m1")))
        .hasMessageContainingAll("non-breaking", "did you mean name?");
  }

  @Test
  void aSecretInsideAnotherValueIsRejected() throws Exception {
    String file = file(directory, "name: m1\n  discovery-password:hunter2\n");
    assertThatThrownBy(() -> read("--config-file", file))
        .hasMessageStartingWith("name: the value contains the setting discovery-password")
        .hasMessageNotContaining("hunter2");
  }
}

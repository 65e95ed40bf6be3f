package io.mooring.config;

import static io.mooring.config.ConfigTestKit.file;
import static io.mooring.config.ConfigTestKit.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A misspelt setting changes nothing, and its warning names the setting that was meant. */
class UnknownSettingsTest {

  @TempDir Path directory;

  private static void assertIgnored(NodeConfig config, String written, String meant) {
    assertThat(config.warnings())
        .singleElement()
        .asString()
        .contains("\"" + written + "\" is ignored; did you mean " + meant + "?");
    assertThat(config)
        .usingRecursiveComparison()
        .ignoringFields("warnings", "unknownSettings")
        .isEqualTo(read());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          data_dir: x                       | data_dir              | data-dir
          storageEngine: rocksdb            | storageEngine         | storage-engine
          client-cert-auht: true            | client-cert-auht      | client-cert-auth
          dataDri: x                        | dataDri               | data-dir
          data-directory: x                 | data-directory        | data-dir
          Engine: rocksdb                   | Engine                | storage-engine
          peer_ca_file: x                   | peer_ca_file          | peer-trusted-ca-file
          --wal-dir: x                      | --wal-dir             | wal-dir
          ETCD_NAME: a                      | ETCD_NAME             | name
          mooring.data.dir: x               | mooring.data.dir      | data-dir
          storage: {engine: rocksdb}        | storage.engine        | storage-engine
          Mooring: {dataDir: x}             | Mooring.dataDir       | data-dir
          config: {data-dir: x}             | config.data-dir       | data-dir
          tls: {cert-file: x}               | tls.cert-file         | cert-file
          peer: {tls: {key-fil: x}}         | peer.tls.key-fil      | peer-key-file
          log: {level: debug}               | log.level             | log-level
          engine_options: {cache: 1}        | engine_options        | engine-option
          data_dir: &anchor x               | data_dir              | data-dir
          peer_transport_security: {a: b}   | peer_transport_security | peer-transport-security
          """)
  void aKeyOfTheFile(String text, String written, String meant) throws Exception {
    assertIgnored(read("--config-file", file(directory, text)), written, meant);
  }

  @ParameterizedTest
  @CsvSource({
    "cert_file, peer-transport-security.cert-file",
    "allowedCn, peer-transport-security.allowed-cn",
    "data-dir, data-dir at the top level"
  })
  void aKeyInABlockOfEtcd(String key, String meant) throws Exception {
    String file = file(directory, "peer-transport-security: {" + key + ": x}");
    assertIgnored(read("--config-file", file), "peer-transport-security." + key, meant);
  }

  @ParameterizedTest
  @CsvSource({
    "MOORING_DATADIR, MOORING_DATA_DIR",
    "mooring_data_dir, MOORING_DATA_DIR",
    "MOORING_ENGINE, MOORING_STORAGE_ENGINE",
    "MOORING_JAVA_OPT, MOORING_JAVA_OPTS",
    "ETCD_CLIENT_CERT_AUHT, ETCD_CLIENT_CERT_AUTH"
  })
  void aVariable(String written, String meant) {
    NodeConfig config = read(Map.of(written, "hunter2"));
    assertIgnored(config, written, meant);
    assertThat(config.toString()).doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MOORING_PORT",
        "MOORING_PORT_2379_TCP_ADDR",
        "MOORING_SERVICE_HOST",
        "MOORING_METRICS_PORT",
        "MOORING_ENDPOINTS",
        "MOORING_USERNAME",
        "MOORING_PASSWORD",
        "MOORING_NAMESPACE",
        "MOORING_VERSION",
        "MOORING_WARM_UP",
        "ETCD_HOST",
        "ETCD_LOG_OUTPUT",
        "ETCD_DISCOVERY_PROXY",
        "ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL"
      })
  void aVariableOfAnotherProgramGetsNoWarning(String variable) {
    assertThat(read(Map.of(variable, "1")).warnings()).isEmpty();
  }

  @Test
  void aKeyThatResemblesNoSettingGetsOneWarningWithoutAGuess() throws Exception {
    for (String text : new String[] {"x: 1", "x: {a: 1, b: 2}", "name: &n a\nx: *n"}) {
      assertThat(read("--config-file", file(directory, text)).warnings())
          .singleElement()
          .asString()
          .endsWith("unknown key \"x\" is ignored");
    }
  }

  @Test
  void aKeyThatOnlyHoldsAnAnchorIsNoMistake() throws Exception {
    NodeConfig config = read("--config-file", file(directory, "common: &c {name: a}\n<<: *c"));
    assertThat(config.name()).isEqualTo("a");
    assertThat(config.warnings()).isEmpty();
  }

  @Test
  void aBlockThatContainsItselfIsReadOnce() throws Exception {
    String text = "a: {log: &self {level: debug, again: *self}}";
    assertIgnored(read("--config-file", file(directory, text)), "a.log.level", "log-level");
  }

  @Test
  void aFlagIsRefused() {
    assertThatThrownBy(() -> read("--DATA_DIR=x")).hasMessageContaining("did you mean --data-dir?");
  }

  @Test
  void aFileThatIsGivenWithEtcdsIgnoredFlag() {
    for (NodeConfig config :
        List.of(read("--config", "mooring.yml"), read(Map.of("MOORING_CONFIG", "mooring.yml")))) {
      assertThat(config.unknownSettings())
          .map(UnknownSetting::suggestion)
          .containsExactly("config-file");
      assertThat(config.warnings())
          .singleElement()
          .asString()
          .endsWith("is ignored, as in etcd; did you mean config-file?");
    }
    assertThatThrownBy(() -> read("-c", "mooring.yml"))
        .hasMessageContaining("did you mean --config-file?");
  }

  @ParameterizedTest
  @CsvSource({"'name: b', 1", "'{malformed', 1", "'# a comment', 0", "'---', 0"})
  void aSecondDocument(String second, int ignored) throws Exception {
    NodeConfig config =
        read("--config-file", ConfigTestKit.file(directory, "---\nname: a\n---\n" + second + "\n"));
    assertThat(config.name()).isEqualTo("a");
    assertThat(config.unknownSettings()).hasSize(ignored);
    assertThat(config.warnings())
        .hasSize(ignored)
        .allMatch(it -> it.contains("first YAML document"));
  }

  @ParameterizedTest
  @CsvSource({"~/data, 1", "${HOME}/data, 1", "data~1, 0", "a$b, 0"})
  void whatOnlyAShellExpands(String path, int warnings) {
    NodeConfig config = read("--data-dir=" + path);
    assertThat(config.dataDir()).endsWithRaw(Path.of(path));
    assertThat(config.warnings())
        .hasSize(warnings)
        .allMatch(it -> it.contains("is taken literally"));
  }
}

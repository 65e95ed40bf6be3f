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

/** A misspelled setting stops startup, and the error names the setting that was meant. */
class UnknownSettingsTest {

  private static final String ALLOW = "--allow-unknown-settings";

  @TempDir Path directory;

  /** Also checks that the member ignores the key if unknown settings are allowed. */
  private static void assertRejected(String file, String written, String meant) {
    assertThatThrownBy(() -> read("--config-file", file))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("\"" + written + "\"; did you mean " + meant + "?");
    assertIgnored(read("--config-file", file, ALLOW), written, meant);
  }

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
          datadir: x                        | datadir               | data-dir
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
    assertRejected(file(directory, text), written, meant);
  }

  @ParameterizedTest
  @CsvSource({
    "cert_file, peer-transport-security.cert-file",
    "allowedCn, peer-transport-security.allowed-cn",
    "data-dir, data-dir at the top level"
  })
  void aKeyInABlockOfEtcd(String key, String meant) throws Exception {
    String file = file(directory, "peer-transport-security: {" + key + ": x}");
    assertRejected(file, "peer-transport-security." + key, meant);
  }

  @ParameterizedTest
  @CsvSource({
    "MOORING_DATADIR, MOORING_DATA_DIR",
    "MOORING_DATA_DRI, MOORING_DATA_DIR",
    "mooring_data_dir, MOORING_DATA_DIR",
    "ETCD_DATADIR, ETCD_DATA_DIR"
  })
  void aMisspelledVariableIsRejectedIfItsValueIsLost(String written, String meant)
      throws Exception {
    Map<String, String> environment = Map.of(written, "hunter2");
    String other = file(directory, "data-dir: other");
    assertThatThrownBy(() -> read(environment, "--config-file", other))
        .hasMessageContaining("\"" + written + "\"; did you mean " + meant + "?")
        .hasMessageNotContaining("hunter2");
    assertIgnored(read(environment, ALLOW), written, meant);
    assertThat(read(environment, "--data-dir=other").warnings()).hasSize(1);
    String same = file(directory, "data-dir: hunter2");
    assertThat(read(environment, "--config-file", same).warnings()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "MOORING_DIR, MOORING_DATA_DIR",
    "ETCD_CERT_DIR, ETCD_CERTS_DIR",
    "MOORING_ENGINE, MOORING_STORAGE_ENGINE",
    "MOORING_JAVA_OPT, MOORING_JAVA_OPTS",
    "ETCD_CLIENT_CERT_AUHT, ETCD_CLIENT_CERT_AUTH"
  })
  void aVariableThatOnlyResemblesASettingGetsAWarning(String written, String meant) {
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
        "MOORING_MEMBERS_SERVICE_PORT_CLIENT",
        "MOORING_REPLICAS_PORT_2379_TCP_PROTO",
        "ETCD_PORT_2379_TCP",
        "MOORING_LOCK_TOKEN",
        "MOORING_TRAINING",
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
  void aKeyThatResemblesNoSettingIsRejectedWithoutAGuess() throws Exception {
    for (String text : new String[] {"x: 1", "x: {a: 1, b: 2}", "name: &n a\nx: *n"}) {
      assertThatThrownBy(() -> read("--config-file", file(directory, text)))
          .hasMessageContaining("unknown key \"x\" (");
      String allowed = file(directory, text + "\nallow-unknown-settings: true");
      assertThat(read("--config-file", allowed).warnings())
          .singleElement()
          .asString()
          .endsWith("unknown key \"x\" is ignored");
    }
  }

  @Test
  void aKeyThatOnlyHoldsAnAnchorIsNoMistake() throws Exception {
    String text = "common: &c {name: a}\n<<: *c\ndir: &d x\ndata-dir: *d";
    NodeConfig config = read("--config-file", file(directory, text));
    assertThat(config.name()).isEqualTo("a");
    assertThat(config.warnings()).isEmpty();
  }

  @Test
  void aBlockThatContainsItselfIsReadOnce() throws Exception {
    String text = "a: {log: &self {level: debug, again: *self}}";
    assertRejected(file(directory, text), "a.log.level", "log-level");
  }

  @Test
  void theKeysOfEveryEtcdReleaseAreAccepted() throws Exception {
    String text =
        """
        next-cluster-version-compatible: false
        enable-v2-discovery: false
        wait-cluster-ready-timeout: 5000000000
        grpc-additional-server-options: []
        peer-transport-security: {peer-client-cert-auth: false, skip-client-san-verification: true}
        client-transport-security: {ca-file: }
        socket-options: {reuse-address: true, reuse-port: true}
        discovery-config:
          token:
          client:
            endpoints:
            request-timeout:
            dial-timeout:
            keepalive-time:
            keepalive-timeout:
            max-request-bytes:
            max-recv-bytes:
            auth: {username: , password: , token: }
            secure:
              cert:
              key:
              cacert:
              server-name:
              insecure-transport:
              insecure-skip-tls-verify:
        """;
    assertThat(read("--config-file", file(directory, text)).unknownSettings()).isEmpty();
  }

  @Test
  void aFlagIsRefused() {
    assertThatThrownBy(() -> read("--DATA_DIR=x")).hasMessageContaining("did you mean --data-dir?");
  }

  @Test
  void aFileThatIsGivenWithEtcdsIgnoredFlag() {
    assertThatThrownBy(() -> read("--config", "mooring.yml"))
        .hasMessageContaining("did you mean config-file?");
    for (NodeConfig config :
        List.of(
            read("--config", "mooring.yml", ALLOW),
            read(Map.of("MOORING_CONFIG", "mooring.yml")))) {
      assertThat(config.unknownSettings())
          .map(UnknownSetting::suggestion)
          .containsExactly("config-file");
      assertThat(config.warnings())
          .singleElement()
          .asString()
          .endsWith("is ignored; did you mean config-file?");
    }
    assertThatThrownBy(() -> read("-c", "mooring.yml"))
        .hasMessageContaining("did you mean --config-file?");
  }

  @ParameterizedTest
  @CsvSource({"'name: b', 1", "'{malformed', 1", "'# a comment', 0", "'---', 0"})
  void aSecondDocument(String second, int ignored) throws Exception {
    String file = file(directory, "---\nname: a\n---\n" + second + "\n");
    NodeConfig config = read("--config-file", file, ALLOW + "=" + (ignored > 0));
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

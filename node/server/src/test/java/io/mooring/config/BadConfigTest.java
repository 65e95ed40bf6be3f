package io.mooring.config;

import static io.mooring.config.ConfigTestKit.file;
import static io.mooring.config.ConfigTestKit.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.mooring.api.testing.Covers;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every error message is one line with key, value and rule. */
class BadConfigTest {

  @TempDir Path directory;

  private static void assertRefused(String line, String... parts) {
    ConfigException refusal =
        catchThrowableOfType(ConfigException.class, () -> read(line.split(" ")));
    assertThat(refusal).as("nothing refused in: " + line).isNotNull();
    assertThat(refusal.getMessage()).contains(parts).doesNotContain("\n");
    assertThat(refusal.exitCode()).isBetween(1, 2);
  }

  private void assertFileRefused(String text, String... parts) throws Exception {
    assertRefused("--config-file " + file(directory, text), parts);
  }

  @Test
  @Covers("B63")
  void unknownFlagsAreRefusedWithASuggestion() {
    assertRefused("--data-dri /tmp/x", "unknown flag \"--data-dri\"", "did you mean --data-dir?");
    assertRefused("-nmae=x", "\"-nmae\"", "--name?");
    assertRefused("--qqqqqqqqqqqqqqq", "unknown flag");
    assertRefused("--engine rocksdb", "did you mean --storage-engine?");
    assertRefused("--port 2379", "did you mean --listen-client-urls?");
    assertRefused("-f a.yml", "unknown flag \"-f\"", "did you mean --config-file?");
    assertRefused("--enable-v2", "unknown flag");
    assertRefused("stray", "unexpected argument at position 1");
    assertRefused("--name", "name");
  }

  @ParameterizedTest
  @Covers({"B64", "B68", "B69", "B75"})
  @CsvSource(
      delimiter = '|',
      value = {
        "--heartbeat-interval 0 | heartbeat-interval: \"0\": must be from 1",
        "--heartbeat-interval x | heartbeat-interval: \"x\": must be a whole number",
        "--election-timeout 0 | election-timeout: \"0\": must be from 1",
        "--election-timeout 50001 | to 50000",
        "--heartbeat-interval 100 --election-timeout 499 | at least 5 times heartbeat-interval",
        "--quota-backend-bytes 1x | must be a whole number",
        "--quota-backend-bytes 8GB | optionally followed by KiB, MiB, GiB or TiB",
        "--auto-compaction-retention -1 | auto-compaction-retention: \"-1\"",
        "--auto-compaction-retention soon | number of hours, or a duration",
        "--auto-compaction-mode revision --auto-compaction-retention soon | number of revisions",
        "--auto-compaction-mode never | must be one of periodic, revision",
        "--max-request-bytes 0 | must be at least 1",
        "--lease-expiry-guard-prefixes /a/=50,/b/ | must be PREFIX=PERCENT",
        "--catalogue-prefixes user.rpc | must be LAYOUT=PREFIX",
        "--catalogue-prefixes gozero=user.rpc | must be one of kratos, go-micro",
        "--catalogue-prefixes go-zero=/ | must end with a name",
        "--catalogue-prefixes go-zero=/microservices | already has the layout kratos",
        "--catalogue-prefixes grpc=/mooring/registry/control/a | is reserved",
        "--catalogue-max-bytes 100 | must be at least 64KiB",
        "--max-txn-ops -1 | must be at least 0",
        "--max-concurrent-streams -1 | must be at least 0",
        "--snapshot-count -1 | must be at least 0",
        "--watch-progress-notify-interval 10 | must be a duration",
        "--pre-vote=perhaps | must be true or false",
        "--log-level loud | must be one of",
        "--log-format xml | json, console",
        "--logger capnslog | must be one of zap",
        "--cors example.com | cors: \"example.com\": must be * or a list of origins such as",
        "--cors https://a.example/path | must be * or a list of origins",
        "--enable-log-rotation --log-outputs a.log --log-rotation-config-json {\"maxsize\":1.5}"
            + " | maxsize must be a whole number",
        "--discovery-srv a.b --initial-cluster default=http://a:1 | together with initial-cluster",
        "--discovery-endpoints a:1 | requires discovery-token",
        "--discovery-token t | requires discovery-endpoints",
        "--discovery-endpoints a:1 --discovery-token t --discovery-srv a.b | with discovery-srv",
        "--feature-gates Nope=true | unrecognized feature gate: \"Nope\"",
      })
  void invalidValuesAreRefusedWithTheRule(String line, String part) {
    assertRefused(line, part);
  }

  @ParameterizedTest
  @Covers({"B65", "B66"})
  @CsvSource(
      delimiter = '|',
      value = {
        "--listen-client-urls http://127.0.0.1:2379 | --advertise-client-urls is required",
        "--listen-peer-urls http://127.0.0.1:2380/x | without a path",
        "--listen-peer-urls http://example.com:2380 | IP address or localhost",
        "--listen-peer-urls http://300.1.1.1:2380 | IP address or localhost",
        "--listen-peer-urls http://127.0.0.1 | and a port",
        "--listen-peer-urls http://127.0.0.1:70000 | at most 65535",
        "--listen-peer-urls 127.0.0.1:2380 | URLs like",
        "--listen-peer-urls ftp://127.0.0.1:2380 | URLs like",
        "--listen-peer-urls https://127.0.0.1:2380 | peer-cert-file and peer-key-file",
        "--listen-metrics-urls https://127.0.0.1:2381 | cert-file and key-file, or auto-tls",
        "--listen-peer-urls http://[::1:2380 | URLs like",
        "--initial-cluster default=http://localhost:2380,default=http://localhost:2380 | duplicate"
            + " URL",
        "--initial-cluster nonsense | must be name=url",
        "--initial-cluster default=http://a:1,b=http://c:1,b=http://a:1 | duplicate URL",
        "--initial-cluster-state used | must be one of new, existing, auto, join",
        "--initial-cluster-state auto --discovery-srv example.com | the initial members",
        "--initial-cluster-state join --discovery-srv example.com | the initial members",
        "--initial-cluster-state= | must be one of new, existing, auto, join",
      })
  void invalidAddressesAndMembersAreRefused(String line, String part) {
    assertRefused(line, part);
  }

  @ParameterizedTest
  @Covers({"B70", "B71"})
  @CsvSource(
      delimiter = '|',
      value = {
        "--listen-metrics-urls https://127.0.0.1:1 --cert-file /x"
            + " | key-file: \"\": must be set together with cert-file",
        "--peer-key-file /x | peer-cert-file: \"\": must be set together with peer-key-file",
        "--peer-cert-file c --peer-key-file k --peer-trusted-ca-file /x"
            + " --peer-cert-allowed-cn a --peer-cert-allowed-hostname b"
            + " | cannot be combined with peer-cert-allowed-hostname",
        "--cert-file c --key-file k | cert-file: \"c\": has no effect: no client URL uses TLS",
        "--client-cert-auth --trusted-ca-file a | use https in listen-client-urls",
        "--peer-cert-file c --peer-key-file k | use https in listen-peer-urls",
        "--certs-dir d | certs-dir: \"d\": has no effect: no URL uses TLS",
        "--certs-dir d --listen-peer-urls https://127.0.0.1:1 --client-cert-auth | no client URL",
        "--listen-metrics-urls https://127.0.0.1:1 --cert-file c --key-file k --client-cert-auth"
            + " | client-cert-auth: \"true\": requires trusted-ca-file",
        "--listen-metrics-urls https://127.0.0.1:1 --auto-tls --client-crl-file r"
            + " | requires trusted-ca-file",
        "--listen-peer-urls https://127.0.0.1:1 --peer-auto-tls --peer-cert-allowed-cn a"
            + " | requires peer-trusted-ca-file",
        "--tls-min-version TLS1.1 | must be one of",
        "--tls-min-version TLS1.3 --tls-max-version TLS1.2 | must not be greater than",
        "--tls-min-version TLS1.3 --cipher-suites TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
            + " | cannot be set when TLS1.3 is the only version",
        "--cipher-suites nonsense | \"nonsense\" is unknown",
      })
  void unusableSettingsForTlsAreRefused(String line, String part) {
    assertRefused(line, part);
  }

  @ParameterizedTest
  @Covers("B73")
  @CsvSource(
      delimiter = '|',
      value = {"--storage-engine lmbd | did you mean lmdb?"})
  void unknownEngine(String line, String part) {
    assertRefused(line, "storage-engine", "lmdb, memory, rocksdb", part);
  }

  @Test
  @Covers("B76")
  void badFiles() throws Exception {
    assertFileRefused("name: [a\n", "line 2");
    assertFileRefused("name:\n\tx: 1\n", "line 2");
    assertFileRefused("- a\n- b\n", "must be a mapping");
    assertFileRefused("name: {a: b}\n", "name must be one value");
    assertFileRefused("name: !!java.io.File [x]\n", "config-file");
    assertFileRefused("a: &a [x,x]\nb: &b [*a,*a]\nname: [*b,*b]\n", "name must be one value");
    assertFileRefused("name: " + "[".repeat(100) + "]".repeat(100), "config-file");
    assertFileRefused("heartbeat-interval: 1.5\n", "heartbeat-interval", "whole number");
    assertRefused("--config-file " + directory.resolve("absent"), "no such file");
    assertRefused("--config-file " + directory, "cannot be read");
    Path big = Files.write(directory.resolve("big.yml"), new byte[ConfigFile.MAX_BYTES + 1]);
    assertRefused("--config-file " + big, "must not be larger than");
    Path binary = Files.write(directory.resolve("binary.yml"), new byte[] {(byte) 0xff, 0});
    assertRefused("--config-file " + binary, "UTF-8");
  }

  @ParameterizedTest
  @Covers("X20")
  @ValueSource(
      strings = {
        "--listen-peer-urls=http://127.0.0.1:1,http://root:a,/hunter2@127.0.0.1:2380",
        "--discovery-endpoints=https://root:hunter2@a:2379",
        "--discovery-endpoints=root:hunter2@a:2379",
        "--initial-cluster=a=http://root:hunter2@a:1,b=http://root:hunter2@a:1",
        "--discovery-token=hunter2",
      })
  void passwordsAreNotShown(String line) {
    assertThat(catchThrowableOfType(ConfigException.class, () -> read(line)).getMessage())
        .contains("...")
        .doesNotContain("hunter2");
  }

  @Test
  void controlCharactersAreLocatedButNotShown() {
    assertRefused("--name a\u001b[31m/b", "\"a...\"", "character 2 is a control character");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "initial-cluster=default=http://127.0.0.1:2380 b=http://127.0.0.1:2381",
        "listen-peer-urls=http://127.0.0.1:2380;http://127.0.0.1:2381",
        "lease-expiry-guard-prefixes=/a:b/=20,/c/=200",
        "lease-expiry-guard-prefixes=/discovery-user=20,/c/=20%",
        "catalogue-prefixes=go-zero:user.rpc",
        "health-check-networks=10.0.0.0/8 10.1.0.0/16",
        "feature-gates=StopGRPCServiceOnDefrag=maybe",
        "quota-backend-bytes=2 gigs",
        "lease-expiry-guard=50%",
        "auto-compaction-retention=1 hour",
        "dns-domain=ops@example.com",
      })
  void aMistakeInAValueWithoutSecretsIsShown(String setting) {
    assertThat(
            catchThrowableOfType(ConfigException.class, () -> ConfigTestKit.read("--" + setting)))
        .hasMessageContaining('"' + setting.split("=", 2)[1] + '"');
  }

  @ParameterizedTest
  @Covers("X20")
  @ValueSource(
      strings = {
        "x --discovery-pasword hunter2",
        "x discovery-pasword: hunter2",
        "x, discovery-pasword: hunter2",
        "x\nETCD_DISCOVERY_PASWORD=hunter2",
        "--discovery-pasword=hunter2",
        "http://ann:hunter2@a",
        "ann:1 hunter2@a",
        "-----BEGIN KEY-----hunter2",
        "PRIVATE KEY----- hunter2",
        "\"-----BEGIN KEY----- hunter2",
      })
  void noFlagShowsASecretThatEndedUpInItsValue(String value) {
    for (Flag flag : FlagCatalogue.instance().all()) {
      assertThat(DisplayedValue.of(flag, value)).as(flag.name()).doesNotContain("hunter2");
    }
  }
}

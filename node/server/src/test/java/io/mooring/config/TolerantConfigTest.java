package io.mooring.config;

import static io.mooring.config.ConfigTestKit.file;
import static io.mooring.config.ConfigTestKit.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.net.tls.TlsConfig;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of settings that are spelled unusually, or cannot be used as they are written. */
class TolerantConfigTest {

  private static final String HTTPS =
      "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://a:1 ";
  private static final String PEER_TLS = "--listen-peer-urls=https://127.0.0.1:2 --peer-auto-tls ";

  @TempDir Path directory;

  @Test
  void aMemberWithDataKeepsThePeerCertificatesThatALaterMemberMayRequire() throws Exception {
    Files.createDirectory(directory.resolve("member"));
    NodeConfig config = of("--data-dir=" + directory + " --peer-cert-file=c --peer-key-file=k");
    assertThat(config.tls().peers()).isNotEqualTo(TlsSettings.NONE.peers());
    assertThat(config.warnings()).singleElement().asString().contains("does not protect");
  }

  private static NodeConfig of(String line) {
    return read(line.split(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--storage-engine=RocksDB | --storage-engine=rocksdb",
        "--quota-backend-bytes=8GiB | --quota-backend-bytes=8589934592",
        "--quota-backend-bytes=1.5Ki | --quota-backend-bytes=1536",
        "--quota-backend-bytes=8.589934592e+09 | --quota-backend-bytes=8589934592",
        "--max-request-bytes=10mib | --max-request-bytes=10485760",
        "--heartbeat-interval=50ms --election-timeout=2s"
            + " | --heartbeat-interval=50 --election-timeout=2000",
        "--auto-compaction-retention=7d | --auto-compaction-retention=168",
        "--log-level=WARNING --log-format=Console | --log-level=warn --log-format=console",
        "--pre-vote off --strict-reconfig-check=F | --pre-vote=false --strict-reconfig-check=false",
        "--log-outputs=file:///tmp/a.log, | --log-outputs=/tmp/a.log",
        "--listen-peer-urls=HTTP://127.0.0.1:1/,http://127.0.0.1:1,"
            + " | --listen-peer-urls=http://127.0.0.1:1",
        "--name=a --initial-cluster=default=http://localhost:2380 | --name=a",
        "--max-concurrent-streams=0 | --max-concurrent-streams=4294967295",
        "--grpc-keepalive-interval=-1s | --grpc-keepalive-interval=0",
        "--storage-engine= | --name=default",
        "--auth-token= | --auth-token=simple",
        PEER_TLS + "--tls-min-version=tlsv1.3 | " + PEER_TLS + "--tls-min-version=TLS1.3",
        "--discovery-endpoints=a:1, --discovery-token=t --discovery-insecure-skip-tls-verify=1"
            + " | --discovery-endpoints=a:1 --discovery-token=t"
            + " --discovery-insecure-skip-tls-verify=true",
      })
  void anotherSpellingMeansTheSame(String spelled, String plain) {
    assertThat(of(spelled)).isEqualTo(of(plain));
  }

  @ParameterizedTest
  @Covers({"B68", "B69", "B71", "B75"})
  @CsvSource(
      delimiter = '|',
      value = {
        "--max-request-bytes=1GiB | --max-request-bytes=64MiB | lowered to the maximum of 67108864",
        "--quota-backend-bytes=1e30 | --quota-backend-bytes=1024TiB | lowered to the maximum",
        "--auto-compaction-mode=revision --auto-compaction-retention=1h"
            + " | --auto-compaction-retention=0 | compaction is disabled",
        "--auto-compaction-retention=1ns | --auto-compaction-retention=10ms | raised to",
        "--metrics=all | --metrics=basic | using basic",
        "--name= | --name=default | using default",
        "--enable-log-rotation | --enable-log-rotation=false | without a file in log-outputs",
        "--auth-token=jwt,sign-method=RS256,tll=1m --allow-unknown-settings"
            + " | --auth-token=jwt,sign-method=RS256"
            + " | unknown option \"tll\" (flag --auth-token) is ignored; did you mean ttl",
        "--auth-token=jwt,sign-method=RS256,ttl=-5m | --auth-token=jwt,sign-method=RS256,ttl=1s"
            + " | minimum of 1s",
        "--advertise-client-urls=http://a^b:2379 | --advertise-client-urls=http://localhost:2379"
            + " | is not advertised",
        "--cipher-suites=TLS_RSA_WITH_RC4_128_SHA,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
            + " | --cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 | is insecure",
      })
  void aValueThatCannotBeUsedIsReplacedWithAWarning(String given, String used, String warning) {
    NodeConfig config = of(given);
    assertThat(config.warnings()).singleElement().asString().contains(warning);
    assertThat(config)
        .usingRecursiveComparison()
        .ignoringFields("warnings", "unknownSettings")
        .isEqualTo(of(used));
  }

  @ParameterizedTest
  @Covers("X20")
  @ValueSource(
      strings = {
        "--listen-peer-urls=http://root:hunter2@127.0.0.1:2380",
        "--initial-cluster=default=http://root:hunter2@a:2380",
        "--cors=https://root:hunter2@a",
      })
  void aPasswordInAUrlIsDroppedAndNotShown(String line) {
    NodeConfig config = read(line);
    assertThat(config.warnings()).singleElement().asString().contains("://...\"", "is ignored");
    assertThat(config.toString()).doesNotContain("hunter2");
  }

  @Test
  @Covers("B63")
  void allowedUnknownKeysAndRepeatedKeysGetAWarning() throws Exception {
    String text = "data-dirr: x\nname: a\nNAME: b\nclient-transport-security: {cert-fil: x}\n";
    NodeConfig config = read("--config-file", file(directory, text), "--allow-unknown-settings");
    assertThat(config.name()).isEqualTo("b");
    assertThat(String.join("\n", config.warnings()))
        .hasLineCount(3)
        .contains(
            "key \"name\" is repeated; using the last value",
            "unknown key \"data-dirr\" is ignored; did you mean data-dir?",
            ".cert-fil\" is ignored; did you mean client-transport-security.cert-file?");
  }

  /** A file may have a line of any length, for example if it is no configuration at all. */
  @Test
  void aVeryLongKeyIsCutInItsError() throws Exception {
    String file = file(directory, "? " + "a".repeat(100_000) + "\n: b\n");
    assertThatThrownBy(() -> read("--config-file", file)).message().hasSizeLessThan(400);
  }

  @Test
  void aVariableOfMooringThatShadowsAnotherValueOfEtcdGetsAWarning() throws Exception {
    String ours = file(directory, "name: image\n");
    NodeConfig config = read(Map.of("MOORING_CONFIG_FILE", ours, "ETCD_CONFIG_FILE", "/user.yml"));
    assertThat(config.name()).isEqualTo("image");
    assertThat(config.warnings())
        .singleElement()
        .asString()
        .startsWith("config-file: \"/user.yml\": is ignored: environment MOORING_CONFIG_FILE sets")
        .endsWith("(environment ETCD_CONFIG_FILE)");
    assertThat(read(Map.of("MOORING_NAME", "a", "ETCD_NAME", "a")).warnings()).isEmpty();
    assertThat(
            read(Map.of(
                    "MOORING_DISCOVERY_PASSWORD", "hunter1", "ETCD_DISCOVERY_PASSWORD", "hunter2"))
                .warnings())
        .singleElement()
        .asString()
        .doesNotContain("hunter");
  }

  @Test
  void onlyAFirstStartNeedsAUsableListOfMembers() throws Exception {
    String[] flags = {"--data-dir=" + directory, "--initial-cluster=a=http://:2380"};
    assertThatThrownBy(() -> read(flags)).hasMessageContaining("must have a host");
    Files.createDirectory(directory.resolve("member"));
    assertThat(read(flags).warnings())
        .singleElement()
        .asString()
        .contains("only used at bootstrap");
    assertThat(read(flags).cluster().members()).isEmpty();
  }

  @Test
  void aMemberThatListensEverywhereAdvertisesItsEntryOfTheCluster() {
    String cluster = "--name=a --initial-cluster=a=http://10.0.0.1:7,b=http://10.0.0.2:7 ";
    assertThat(of(cluster + "--listen-peer-urls=http://0.0.0.0:7").urls().advertisePeer())
        .containsExactly(URI.create("http://10.0.0.1:7"));
    assertThat(of(cluster + "--listen-peer-urls=http://127.0.0.1:7").urls().advertisePeer())
        .containsExactly(URI.create("http://localhost:2380"));
  }

  @Test
  void aFileNeedNotAdvertiseClientUrls() throws Exception {
    String file = file(directory, "listen-client-urls: http://127.0.0.1:7,http://0.0.0.0:8\n");
    List<URI> advertised = read("--config-file", file).urls().advertiseClient();
    assertThat(advertised.get(0)).isEqualTo(URI.create("http://127.0.0.1:7"));
    assertThat(advertised.get(1).toString()).endsWith(":8").doesNotContain("//0.0.0.0");
  }

  @Test
  void theDefaultHostIsThatOfTheDefaultRoute() {
    String head = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask";
    String half = "tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0";
    String all = "eth1\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0";
    assertThat(DefaultHost.defaultInterface(List.of(head, half, all))).isEqualTo("eth1");
    assertThat(DefaultHost.defaultInterface(List.of(head, half))).isNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        HTTPS + "--cert-file=c --key-file=k --client-cert-auth --trusted-ca-file=a",
        HTTPS + "--certs-dir=d",
        PEER_TLS + "--client-cert-auth=false --cert-file=",
        "--listen-peer-urls=https://127.0.0.1:2 --certs-dir=d",
        "--initial-cluster=default=http://a:2,b=https://b:2 --peer-trusted-ca-file=a",
        "--read-replica --initial-cluster=a=http://a:2 --peer-trusted-ca-file=a"
      })
  void tlsMayProtectOnlyOneSide(String line) {
    TlsSettings tls = of(line).tls();
    assertThat(List.of(tls.clients(), tls.peers()))
        .anyMatch(side -> side.hasCertificate() || side.trust().authorities() != null);
  }

  @Test
  void anOfflineCommandIgnoresCertificatesWithoutTheirUrls() {
    Settings settings = ConfigTestKit.settings(Map.of("ETCD_CERT_FILE", "c"));
    assertThat(NodeConfig.readOffline(settings, ConfigTestKit.ENGINES).tls().clients())
        .isEqualTo(TlsConfig.NONE);
  }

  @Test
  @Covers("B71")
  void aWeakSuiteThatIsNamedComesLast() {
    String weak = "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA";
    String strong = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
    NodeConfig config = of(HTTPS + "--auto-tls --cipher-suites=" + weak + "," + strong);
    assertThat(config.tls().clients().protocols().cipherSuites()).endsWith(strong, weak);
    assertThat(config.warnings()).singleElement().asString().contains(weak + " is weak");
  }
}

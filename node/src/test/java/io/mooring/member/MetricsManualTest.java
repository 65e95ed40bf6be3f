package io.mooring.member;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberAddResponse;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.damage.RepairService;
import io.mooring.dialect.DialectMeter;
import io.mooring.metrics.CatalogueMetrics;
import io.mooring.metrics.DamageMetrics;
import io.mooring.metrics.HttpMetrics;
import io.mooring.metrics.Registrar;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Sources;
import io.mooring.testing.TestNode;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes docs/reference/metrics.md from the metrics page of a member, and checks that it is up to
 * date.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class) // the page is rewritten before it is read
@Tag("gate")
class MetricsManualTest {

  private static final Path MANUAL = Sources.root().resolve("docs/reference/metrics.md");

  private static final String TEMPLATE =
      """
      # Metrics

      [Monitoring](../operate/monitoring.md) shows how to collect them. Labels stand in braces.
      A metric appears once it has a series: those of peers in a cluster, those of DNS with
      `--listen-dns`, those of the audit log with `--audit-log`.
      The Prometheus library adds `jvm_*` and `process_*`.

      `mvn verify -Dtest=MetricsManualTest -Dmetrics.rewrite=true` writes this page.

      ## Mooring's own

      %s
      ## With etcd's names

      %s\
      """;

  private static final Pattern FAMILY = Pattern.compile("# HELP (\\w+) (.*)\n# TYPE \\w+ (\\w+)\n");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"[^\"]*\"");
  private static final Pattern NAME_IN_SOURCE = Pattern.compile("\"((?:mooring|etcd)_\\w+)\"");

  @Test
  @Order(1)
  void theManualIsUpToDate(@TempDir Path directory) throws IOException {
    String page = pageWithAllSeries(directory) + pageOfOtherSeries();
    String manual =
        TEMPLATE.formatted(table(page, "mooring_.*"), table(page, "(?!mooring_|jvm_|process_).*"));
    if (Boolean.getBoolean("metrics.rewrite")) {
      Files.writeString(MANUAL, manual);
    }
    assertThat(Sources.read(MANUAL)).as("write it with -Dmetrics.rewrite=true").isEqualTo(manual);
  }

  /** The page omits a metric without a series, so a new one could escape the test above. */
  @Test
  void theManualHasEveryNameOfTheSources() {
    List<String> names =
        Sources.javaFiles().stream()
            .filter(file -> Sources.name(file).matches("node/(\\w+/)?src/main/.*"))
            .flatMap(file -> NAME_IN_SOURCE.matcher(Sources.read(file)).results())
            .map(name -> "| `" + name.group(1))
            .toList();
    assertThat(names).isNotEmpty();
    assertThat(Sources.read(MANUAL)).as("add a series in pageWithAllSeries").contains(names);
  }

  /** Returns the page of a member with DNS, TLS, a peer, a failed promotion and an alarm. */
  private static String pageWithAllSeries(Path directory) throws IOException {
    try (ServerSocket silentPeer = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        TestNode node =
            TestNode.start(
                directory.resolve("m"),
                "memory",
                "--metrics=extensive",
                "--listen-dns=127.0.0.1:0",
                "--listen-client-urls=http://127.0.0.1:0,https://127.0.0.1:0",
                "--audit-log=" + directory.resolve("audit.log"),
                "--auto-tls");
        RawClient client = new RawClient(node.clientPort())) {
      MemberAddRequest.Builder add = MemberAddRequest.newBuilder().setIsLearner(true);
      add.addPeerURLs("http://127.0.0.1:" + silentPeer.getLocalPort());
      MemberAddResponse added =
          client
              .call(
                  "etcdserverpb.Cluster/MemberAdd",
                  add.build(),
                  MemberAddResponse.getDefaultInstance())
              .message();
      client.call(
          "etcdserverpb.Cluster/MemberPromote",
          MemberPromoteRequest.newBuilder().setID(added.getMember().getID()).build(),
          MemberPromoteResponse.getDefaultInstance());
      client.call(
          "etcdserverpb.Maintenance/Alarm",
          AlarmRequest.newBuilder()
              .setAction(AlarmRequest.AlarmAction.ACTIVATE)
              .setMemberID(added.getHeader().getMemberId())
              .setAlarm(AlarmType.CORRUPT)
              .build(),
          AlarmResponse.getDefaultInstance());
      MetricsPage.get(node.clientPort(), "/readyz");
      MetricsPage.get(node.clientPort(), "/catalogue/v1/services");
      // The network learns of the new member after the reply.
      return await()
          .pollDelay(Duration.ZERO)
          .until(
              () -> MetricsPage.get(node.clientPort(), "/metrics"), page -> page.contains("{To="));
    }
  }

  /** No member of this module has a dialect, since those depend on it; and none is damaged. */
  private static String pageOfOtherSeries() throws IOException {
    DialectMeter requests = new DialectMeter();

    requests.countPeerRefusal("any");
    requests.countReread("any");
    Registrar metrics = new Registrar();
    CatalogueMetrics.registerDialects(metrics, requests);
    HttpTraffic traffic = new HttpTraffic();
    traffic.replied(new HttpTraffic.Kind("any", HttpTraffic.Type.READ), 200, null, 1);
    HttpMetrics.registerDialects(metrics, traffic, Set.of("any"));
    DamageMetrics.register(metrics, () -> 0, () -> Map.of(1L, RepairService.State.STOPPED), 0);
    ByteArrayOutputStream page = new ByteArrayOutputStream();
    ExpositionFormats.init()
        .getPrometheusTextFormatWriter()
        .write(page, metrics.registry().scrape());
    return page.toString(UTF_8);
  }

  private static String table(String page, String names) {
    return FAMILY
        .matcher(page)
        .results()
        .filter(family -> family.group(1).matches(names))
        .map(
            family -> {
              String series = page.substring(family.end(), page.indexOf('\n', family.end()));
              return "| `%s%s` | %s | %s |\n"
                  .formatted(family.group(1), labels(series), family.group(3), family.group(2));
            })
        .distinct()
        .sorted()
        .collect(Collectors.joining("", "| metric | type | meaning |\n|---|---|---|\n", ""));
  }

  private static String labels(String series) {
    List<String> names =
        LABEL
            .matcher(series)
            .results()
            .map(label -> label.group(1))
            .filter(name -> !name.equals("le"))
            .toList();
    return names.isEmpty() ? "" : "{" + String.join(",", names) + "}";
  }
}

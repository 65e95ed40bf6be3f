package io.mooring.it.registry;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.mooring.api.testing.Covers;
import io.mooring.cli.Terminal;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The member "a" loses the read replica "r", and its probes of the instances there. Time passes on
 * the member's clock, one probe interval at a time.
 */
@Tag("gate")
class RegionCutIT {

  /** Instead of a status code: the probe gets no response. */
  private static final int SILENT = 0;

  private static final Duration INTERVAL = Duration.ofMinutes(10);

  /** The instances whose probes the tests wait to time out. */
  private static final Set<String> FALL_SILENT =
      Set.of("silent", "unlabeled", "far", "dies", "late");

  /** The status codes that differ from 200, by instance ID. */
  private final Map<String, Integer> failing = new ConcurrentHashMap<>();

  private final int consulPort = Tools.freePort();
  private HttpServer instances;
  private TestCluster cluster;

  @BeforeEach
  void prepare(@TempDir Path directory) throws IOException {
    instances = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    instances.createContext(
        "/",
        exchange -> {
          int code = failing.getOrDefault(exchange.getRequestURI().getQuery(), 200);
          if (code != SILENT) {
            exchange.sendResponseHeaders(code, -1);
            exchange.close();
          }
        });
    instances.start();
    cluster = TestCluster.quick(directory);
    cluster.flags().put("health-check-networks", "127.0.0.0/8");
  }

  @AfterEach
  void stop() {
    instances.stop(0);
    cluster.close();
  }

  @Test
  @Covers({"G2", "G3"})
  void aLostRegionKeepsItsInstancesUntilARecovery() {
    start("near", "far");
    registerProbed("near", "near");
    registerProbed("proxied", "far");
    registerProbed("silent", "far");
    registerProbed("unlabeled", "");
    api("r")
        .call(
            "POST register",
            "{'service':'db','id':'ttl','endpoints':['tcp://db:1'],'metadata':{'region':'far'},"
                + "'checks':[{'ttl':'15m'}]}");
    putWithLease("/services/db/plain", "{'Addr':'db:2'}");
    putWithLease("/service/patroni/leader", "db1");
    JsonClient consul = new JsonClient(consulPort);
    createSessionOnAProbe(consul);
    List<String> far = List.of("plain UP", "proxied UP", "silent UP", "ttl UP", "unlabeled UP");

    // The member probes before it can have noticed the cut.
    cluster.member("r").pause();
    failing.putAll(Map.of("near", 503, "proxied", 503, "locking", 503));
    failing.putAll(Map.of("silent", SILENT, "unlabeled", SILENT));
    advance(1);
    assertThat(statuses()).containsAll(far).contains("near DOWN");
    assertThat(api("a").each("instances?service=locking", "status").getFirst())
        .as("the instance that a session depends on")
        .isEqualTo("DOWN");
    until(() -> new JsonArray(consul.get("/v1/session/list").body()).isEmpty());
    advance(2);
    assertThat(statuses()).isEqualTo(far);
    assertThat(cluster.keys("a")).doesNotContain("/service/patroni/leader");
    until(() -> status().contains("region-lost"));
    assertThat(status()).containsPattern("REGION .*\nfar +lost +r\nnear +connected +a\n");

    cluster.kill(cluster.member("r"));
    restart();
    advance(2);
    assertThat(statuses()).as("after a restart").isEqualTo(far);
    assertThat(metrics()).contains("mooring_region_up{registry_region=\"far\"} 0");

    restart("--force-new-cluster");
    advance(4);
    assertThat(statuses()).as("after a recovery").noneMatch(it -> it.endsWith(" UP"));
    assertThat(status()).doesNotContain("far");
  }

  @Test
  @Covers({"G2", "G3"})
  void withoutRegionsALostReplicaPreventsOnlyTheRemoval() {
    start("", "");
    List.of("near1", "near2", "dies", "far").forEach(id -> registerProbed(id, ""));

    cluster.member("r").partitionFrom(Set.of(cluster.id("a")));
    failing.put("far", SILENT);
    until(() ->
        cluster.member("a").core().network().regions().replicasWithoutRegion().stream()
            .anyMatch(replica -> replica.isLost()));
    advance(1);
    failing.put("dies", SILENT);
    failing.put("late", SILENT);
    register("late", ""); // it never responds, but its registration shows that it is not cut off
    advance(3);
    assertThat(statuses()).containsExactly("far DOWN", "near1 UP", "near2 UP");
    assertThat(status()).doesNotContain("REGION", "region-lost");

    failing.clear();
    advance(1);
    assertThat(statuses()).contains("far UP");
  }

  private void start(String memberRegion, String replicaRegion) {
    cluster.flags().put("region", memberRegion);
    cluster.flags().put("listen-consul", "127.0.0.1:" + consulPort);
    cluster.found("a");
    cluster.start(
        "r",
        "--read-replica",
        "--initial-cluster=" + cluster.initialCluster("a"),
        "--listen-consul=",
        "--region=" + replicaRegion);
    until(() -> {
      var regions = cluster.member("a").core().network().regions();
      return regions.regions().size() == 2 || regions.replicasWithoutRegion().size() == 1;
    });
  }

  private void restart(String... flags) {
    cluster.stop("a");
    cluster.start("a", flags);
    advance(0);
  }

  private String probeUrl(String id) {
    return "http://127.0.0.1:" + instances.getAddress().getPort() + "/?" + id;
  }

  /** An instance with no region gets metadata that names none, so that no API fills it in. */
  private void register(String id, String region) {
    String timeout = FALL_SILENT.contains(id) ? "3s" : "30s";
    api("a")
        .call(
            "POST register",
            ("{'service':'db','id':'%s','endpoints':['tcp://db:1'],'metadata':{'region':'%s'},"
                    + "'checks':[{'url':'%s','interval':'10m','timeout':'%s','failures':1,"
                    + "'removeAfter':'1m'}]}")
                .formatted(id, region.isEmpty() ? "elsewhere" : region, probeUrl(id), timeout));
  }

  private void registerProbed(String id, String region) {
    register(id, region);
    until(() -> statuses().contains(id + " UP"));
  }

  /** Writes a key as a plain etcd client of the replica does. */
  private void putWithLease(String key, String value) {
    String id = api("r").rpc("lease/grant", "{'TTL':900}").getString("ID");
    api("r").put(key, value, Long.parseLong(id));
    api("r").rpc("lease/keepalive", "{'ID':'" + id + "'}");
  }

  private void createSessionOnAProbe(JsonClient consul) {
    JsonObject check =
        JsonObject.of("HTTP", probeUrl("locking"), "Interval", "10m", "Status", "passing");
    JsonObject service =
        JsonObject.of("Name", "locking", "Address", "127.0.0.1", "Port", 1, "Check", check)
            .put("Meta", JsonObject.of("region", "far"));
    assertThat(consul.send("PUT /v1/agent/service/register", service.encode()).statusCode())
        .isEqualTo(200);
    String session = "{\"ServiceChecks\":[{\"ID\":\"service:locking\"}]}";
    assertThat(consul.send("PUT /v1/session/create", session).body()).contains("\"ID\"");
  }

  private void advance(int intervals) {
    ControlledMember member = cluster.member("a");
    member.prepareAdvance().join();
    IntStream.range(0, intervals).forEach(i -> member.advance(INTERVAL).join());
  }

  private CatalogueClient api(String name) {
    return new CatalogueClient(cluster.clientPort(name));
  }

  private List<String> statuses() {
    return api("a").get("instances?service=db").getJsonArray("instances").stream()
        .map(JsonObject.class::cast)
        .map(instance -> instance.getString("id") + " " + instance.getString("status"))
        .sorted()
        .toList();
  }

  private String metrics() {
    return MetricsPage.get(cluster.clientPort("a"), "/metrics");
  }

  private String status() {
    return new Terminal().output("status --endpoints=127.0.0.1:" + cluster.clientPort("a"));
  }
}

package io.mooring.it.security;

import static io.mooring.testing.JsonClient.base64;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.it.ServerProcess;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Leaders;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.Sources;
import io.mooring.testing.Tools;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The audit log with its defaults, for each API but gRPC, which {@code AccessTableTest} has. */
@Tag("gate")
class AuditLogIT {

  private static final String SECRET = "s3cret";
  private static final String WRITTEN = "mooring_audit_lines_total";
  private static final String DROPPED = "mooring_audit_dropped_lines_total";

  @TempDir static Path directory;

  private static MooringCluster cluster;
  private static ClusterMember member;
  private static JsonClient root;
  private static JsonClient ann;

  @BeforeAll
  static void start() {
    cluster =
        Leaders.steady(2)
            .eureka()
            .consul()
            .user("root", SECRET)
            .user("ann", SECRET)
            .flag(0, "audit-log", log().toString())
            .flag(1, "audit-log", directory.resolve("with-leases.log").toString())
            .flag(1, "audit-log-leased-keys", "true")
            .start();
    member = cluster.member(0);
    root = new JsonClient(member.clientUrl()).login("root", SECRET);
    ann = new JsonClient(member.clientUrl()).login("ann", SECRET);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void forgetEarlierLines() throws IOException {
    newLines();
  }

  @Test
  void aTransactionNamesTheKeysThatItHasChanged() throws IOException {
    ann.put("/a/1", SECRET, 0);
    ann.put("/a/2", SECRET, 0);
    newLines();
    JsonObject absent = JsonObject.of("key", base64("/none"), "target", "MOD", "mod_revision", 1);
    JsonObject nested =
        JsonObject.of("success", JsonArray.of(delete("/a/", "/a0"), delete("/none", "")));
    JsonObject reply =
        ann.rpc(
            "kv/txn",
            JsonObject.of(
                "compare", JsonArray.of(absent),
                "success", JsonArray.of(put("/not-written")),
                "failure", JsonArray.of(put("/b\n"), JsonObject.of("request_txn", nested))));

    JsonObject line = onlyLine("ann", "KV/Txn");
    assertThat(line.getJsonArray("keys").encode())
        .isEqualTo("[{\"put\":\"/b%0A\"},{\"delete\":\"/a/\",\"end\":\"/a0\",\"count\":2}]");
    assertThat(line.getLong("revision"))
        .hasToString(reply.getJsonObject("header").getString("revision"));
    assertThat(Instant.parse(line.getString("time"))).isBefore(Instant.now().plusSeconds(1));
  }

  @Test
  void leasesAndTheirKeysAreLeftOutButNotADelete() throws IOException {
    ann.rpc("lease/grant", "{'ID': 7, 'TTL': 600}");
    ann.put("/leased", SECRET, 7);
    ann.rpc("kv/deleterange", JsonClient.key("/leased"));
    ann.rpc("lease/revoke", "{'ID': 7}");
    assertThat(onlyLine("ann", "KV/DeleteRange").encode()).contains("{\"delete\":\"/leased\"}");
  }

  @Test
  void aPasswordIsNeverWritten() throws IOException {
    root.rpc("auth/user/add", JsonObject.of("name", "bob", "password", SECRET));
    assertThat(onlyLine("root", "Auth/UserAdd").getJsonObject("target"))
        .isEqualTo(JsonObject.of("user", "bob"));
  }

  @Test
  void theCataloguesApiNamesItsUser() throws IOException {
    String instance = "\"service\": \"db\", \"id\": \"1\"";
    send(ann, "POST /catalogue/v1/register", "{" + instance + ", \"endpoints\": [\"tcp://db:1\"]}");
    onlyLine("ann", "POST /catalogue/v1/register");
    send(ann, "POST /catalogue/v1/deregister", "{" + instance + "}");
    onlyLine("ann", "POST /catalogue/v1/deregister");
  }

  @Test
  void theConsoleNamesItsUser() throws IOException {
    String to = Long.toHexString(member.id());
    send(root, "POST /console/api/leader", JsonObject.of("to", to).encode());
    assertThat(onlyLine("root", "POST /console/api/leader").getJsonObject("target"))
        .isEqualTo(JsonObject.of("member", to, "name", member.name()));
  }

  @Test
  void consulNamesTheUserForWhomTheMemberWritesAsRoot() throws IOException {
    JsonClient consul = new JsonClient(member.consulUrl()).with("X-Consul-Token", "ann:" + SECRET);
    send(consul, "PUT /v1/kv/pay/limit?flags=1", SECRET);
    assertThat(newLines())
        .filteredOn(line -> !line.getString("call").equals("internal"))
        .singleElement()
        .satisfies(line -> {
          assertThat(line.getString("user")).isEqualTo("ann");
          assertThat(line.getString("call")).startsWith("PUT /v1/kv/");
          assertThat(line.encode()).contains("{\"put\":\"/consul/kv/pay/limit\"}");
        });
  }

  @Test
  void eurekaNamesItsUserIfKeysWithLeasesAreRecorded() throws IOException {
    registerWithEureka(member, "1");
    assertThat(newLines()).isEmpty();

    registerWithEureka(cluster.member(1), "2");
    String lines =
        await()
            .atMost(Duration.ofSeconds(30))
            .until(
                () -> Files.readString(directory.resolve("with-leases.log")),
                text -> text.contains("\"put\"") && text.endsWith("\n"));
    assertThat(lines.lines().map(JsonObject::new))
        .allMatch(each -> each.getString("user").equals("ann"))
        .allMatch(each -> each.getString("call").startsWith("POST /"))
        .extracting(each -> each.getString("action"))
        .containsExactly("lease-grant", "write");
  }

  @Test
  void aFullDiskStopsNoWriteAndLeavesOnlyWholeLines() throws Exception {
    Path disk = Files.createDirectory(directory.resolve("small"));
    assumeTrue(SmallDisk.canMount(disk), "SKIPPED no mounts of one's own here");
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(
        List.of(
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort()),
            "--audit-log=" + disk.resolve("audit.log")));
    try (ServerProcess server =
        ServerProcess.run(SmallDisk.around(disk, "4k", command), Map.of(), port)) {
      server.awaitOutput("ready to serve client requests");
      JsonClient client = new JsonClient(port);
      int puts = 70; // more than a page of 64 KiB takes
      for (int i = 0; i < puts; i++) {
        client.put("k".repeat(1000) + i, "", 0);
      }
      MetricsPage metrics =
          await()
              .atMost(Duration.ofSeconds(30))
              .until(
                  () -> MetricsPage.of(port),
                  page -> page.value(WRITTEN) + page.value(DROPPED) == puts);
      assertThat(metrics.value(DROPPED)).isPositive();
      Path file = Path.of("/proc/" + server.pid() + "/root" + disk.resolve("audit.log"));
      // The member tries every second to report the gap, and takes back what does not fit.
      await()
          .atMost(Duration.ofSeconds(30))
          .ignoreExceptions()
          .until(() ->
              Files.readAllLines(file).stream()
                      .map(JsonObject::new)
                      .filter(line -> line.containsKey("keys"))
                      .count()
                  == (long) metrics.value(WRITTEN));

      Files.delete(file);
      client.put("/after", "", 0);
      await()
          .atMost(Duration.ofSeconds(30))
          .ignoreExceptions()
          .until(() -> Files.readString(file).contains("/after"));
      server.awaitOutput("cannot write to audit log");
      assertThat(server.output()).contains("cannot write to audit log", "No space left on device");
    }
  }

  @Test
  void theManualsQueryFindsEveryDeleteThatOverlapsAPrefix() throws IOException {
    Tools.need("jq", "jq");
    List<JsonObject> overlapping =
        List.of(
            delete("/config/pay/limit", ""),
            delete("/config/pay/", "/config/pay0"),
            delete("/config/", "/config0"),
            delete("/config/", "\0"),
            delete("\0", "\0"),
            // The range end is "/config/" followed by the byte 0xff.
            JsonObject.of(
                "request_delete_range",
                JsonClient.key("/config/").put("range_end", "L2NvbmZpZy//")));
    for (JsonObject delete : overlapping) {
      assertThat(queryAfter(delete)).as(delete.encode()).contains("\"delete\"");
    }
    for (JsonObject delete :
        List.of(
            delete("/config/a", ""),
            delete("/config/", "/config/pay/"),
            delete("/config/pay0", "\0"))) {
      assertThat(queryAfter(delete)).as(delete.encode()).isEmpty();
    }
  }

  /** Runs the jq command of audit.md on the entry of a delete. */
  private static String queryAfter(JsonObject delete) throws IOException {
    List.of("/config/a", "/config/pay/limit", "/config/z").forEach(key -> root.put(key, "", 0));
    newLines();
    root.rpc("kv/txn", JsonObject.of("success", JsonArray.of(delete)));
    Path entry = Files.writeString(directory.resolve("entry"), onlyLine("root", "KV/Txn").encode());
    String page = Sources.read(Sources.root().resolve("docs/operate/audit.md"));
    int start = page.indexOf("    jq ");
    String query = page.substring(start, page.indexOf("/var/log/mooring/audit.log", start));
    List<String> command = List.of("sh", "-c", query + "\"$0\"", entry.toString());
    try (ServerProcess jq = ServerProcess.run(command, Map.of(), 0)) {
      assertThat(jq.awaitEnd()).as(jq::output).isZero();
      return jq.output();
    }
  }

  private static void registerWithEureka(ClusterMember at, String id) {
    JsonClient eureka =
        new JsonClient(at.eurekaUrl().resolve("/eureka"))
            .with("Authorization", "Basic " + base64("ann:" + SECRET));
    JsonObject instance =
        JsonObject.of("app", "PAY", "instanceId", id, "hostName", "host", "ipAddr", "10.0.0.7")
            .put("dataCenterInfo", JsonObject.of("name", "MyOwn"));
    send(eureka, "POST /apps/PAY", JsonObject.of("instance", instance).encode());
  }

  private static void send(JsonClient client, String line, String body) {
    HttpResponse<String> reply = client.send(line, body, "Content-Type", "application/json");
    assertThat(reply.statusCode()).as(reply.body()).isBetween(200, 204);
  }

  private static JsonObject put(String key) {
    return JsonObject.of("request_put", JsonClient.key(key).put("value", base64(SECRET)));
  }

  private static JsonObject delete(String key, String end) {
    return JsonObject.of("request_delete_range", JsonClient.key(key).put("range_end", base64(end)));
  }

  private static JsonObject onlyLine(String user, String call) throws IOException {
    List<JsonObject> lines = newLines();
    assertThat(lines).hasSize(1);
    JsonObject line = lines.get(0);
    assertThat(line.getMap())
        .containsEntry("user", user)
        .containsEntry("address", "127.0.0.1")
        .containsEntry("call", call)
        .containsEntry("result", "ok");
    return line;
  }

  /** Returns the lines since the last call, and deletes the file as logrotate would. */
  private static List<JsonObject> newLines() throws IOException {
    root.put("/end-of-lines", "", 0);
    String text =
        await()
            .atMost(Duration.ofSeconds(30))
            .pollInterval(Duration.ofMillis(5))
            .ignoreExceptions()
            .until(() -> Files.readString(log()), read -> read.contains("/end-of-lines"));
    Files.delete(log());
    assertThat(text).doesNotContain(SECRET, base64(SECRET), "$2a$");
    return text.lines()
        .filter(line -> !line.contains("/end-of-lines"))
        .map(JsonObject::new)
        .toList();
  }

  private static Path log() {
    return directory.resolve("audit.log");
  }
}

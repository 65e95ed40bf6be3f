package io.mooring.it.security;

import static io.mooring.testing.JsonClient.base64;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the audit log has besides plain writes: overwritten settings, logins and backups. */
@Tag("gate")
class AuditTrailIT {

  private static final String SECRET = "s3cret";

  @TempDir Path directory;

  private final int consulPort = Tools.freePort();
  private TestNode node;
  private JsonClient stranger;
  private JsonClient root;

  @BeforeEach
  void start() {
    node =
        TestNode.start(
            directory.resolve("data"),
            "memory",
            "--audit-log=" + directory.resolve("audit.log"),
            "--listen-consul=127.0.0.1:" + consulPort,
            "--bcrypt-cost=4");
    stranger = new JsonClient(node.clientPort());
    stranger.rpc("auth/user/add", JsonObject.of("name", "root", "password", SECRET));
    stranger.rpc("auth/role/add", "{'name': 'root'}");
    stranger.rpc("auth/user/grant", "{'user': 'root', 'role': 'root'}");
    stranger.rpc("auth/enable", "{}");
    root = new JsonClient(node.clientPort()).login("root", SECRET);
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aPutWithALeaseIsRecordedIfItReplacesAKeyWithoutOne() throws IOException {
    root.put("/1", SECRET, 0);
    root.put("/2", SECRET, 0);
    root.rpc("lease/grant", "{'ID': 8, 'TTL': 600}");
    root.put("/1", SECRET, 8);
    JsonArray puts = new JsonArray();
    for (String key : List.of("/1", "/2", "/new")) {
      puts.add(JsonObject.of("request_put", JsonClient.key(key).put("lease", 8)));
    }
    root.rpc("kv/txn", JsonObject.of("success", puts));

    assertThat(stopAndRead("write"))
        .filteredOn(line -> line.getString("user").equals("root"))
        .extracting(line -> line.getJsonArray("keys").encode().replace('"', '\''))
        .containsExactly(
            "[{'put':'/1'}]",
            "[{'put':'/2'}]",
            "[{'put':'/1','lease':'8'}]",
            "[{'put':'/2','lease':'8'}]");
  }

  @Test
  void aFailedLoginNamesOnlyAUserWhoExists() throws IOException {
    stranger.send(
        "POST /v3/auth/authenticate", JsonObject.of("name", "root", "password", "x").encode());
    stranger
        .with("Authorization", "Basic " + base64("root:x"))
        .send("GET /catalogue/v1/services", "");
    new JsonClient(consulPort).with("X-Consul-Token", SECRET).send("GET /v1/kv/a", "");

    assertThat(stopAndRead("login"))
        .allSatisfy(line ->
            assertThat(line.getMap())
                .containsEntry("user", "")
                .containsEntry("address", "127.0.0.1")
                .containsEntry("result", "refused"))
        .extracting(line -> line.getJsonObject("target"))
        .containsExactly(JsonObject.of("user", "root"), JsonObject.of("user", "root"), null);
  }

  @Test
  void aDownloadInTheConsoleNamesTheUserOfItsTicket() throws IOException {
    String reply =
        root.send("POST /console/api/backup/ticket", "{}", "Content-Type", "application/json")
            .body();
    stranger.send(
        "GET /console/api/backup?ticket=" + new JsonObject(reply).getString("ticket"), "");

    assertThat(stopAndRead("snapshot-save"))
        .singleElement()
        .satisfies(line ->
            assertThat(line.getMap())
                .containsEntry("user", "root")
                .containsEntry("call", "GET /console/api/backup")
                .containsEntry("result", "ok"));
  }

  @Test
  void aRemovedMemberIsDescribedAsItWasBefore() throws IOException {
    String url = "http://127.0.0.1:" + Tools.freePort();
    JsonObject added =
        root.rpc(
            "cluster/member/add", JsonObject.of("peerURLs", JsonArray.of(url), "isLearner", true));
    root.rpc(
        "cluster/member/remove", JsonObject.of("ID", added.getJsonObject("member").getValue("ID")));

    assertThat(stopAndRead("member-remove"))
        .extracting(line -> line.getJsonObject("target").getJsonArray("peer_urls"))
        .containsExactly(JsonArray.of(url));
  }

  /** A member that stops writes its last lines. */
  private List<JsonObject> stopAndRead(String action) throws IOException {
    node.close();
    String text = Files.readString(directory.resolve("audit.log"));
    assertThat(text).doesNotContain(SECRET, base64(SECRET));
    return text.lines()
        .map(JsonObject::new)
        .filter(line -> action.equals(line.getString("action")))
        .toList();
  }
}

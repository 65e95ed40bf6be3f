package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The routes behind the page Cluster, called at a member other than the one that they concern. */
class ClusterRoutesIT {

  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");
  private static final String MEGABYTE = "v".repeat(1_000_000);

  private static MooringCluster cluster;

  @BeforeAll
  static void start() {
    MooringCluster.Builder builder =
        MooringCluster.builder()
            .members(3)
            .memoryBudget(256 << 20)
            .user("root", "p")
            .user("ann", "p", "/ann/")
            .flag("warning-unary-request-duration", "100ms");
    for (int i = 0; i < ENGINES.size(); i++) {
      builder.flag(i, "storage-engine", ENGINES.get(i));
    }
    cluster = builder.start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  @Tag("gate")
  void anyUserGetsTheFiguresOfAllMembersFromOne() {
    JsonClient ann = new JsonClient(cluster.member(2).clientUrl()).login("ann", "p");
    ann.put("/ann/secret", "v", 0);
    for (int i = 0; i < ENGINES.size(); i++) {
      ClusterMember member = cluster.member(i);
      String engine = ENGINES.get(i);
      await()
          .untilAsserted(() -> {
            JsonObject row = figuresOf(ann, member.id());
            assertThat(row.getMap())
                .containsEntry("state", "up")
                .containsEntry("name", member.name())
                .containsEntry("engine", engine)
                .containsEntry("lag", 0);
            assertThat(row.getLong("keys")).isPositive();
          });
    }
    assertThat(ann.call("GET /console/api/members").encode()).doesNotContain("secret");
  }

  @Test
  @Tag("gate")
  void aMemberThatHangsIsShownSoWithTheLagThatTheLeaderKnows() {
    ClusterMember hung = cluster.followers().get(0);
    JsonClient root = root(cluster.followers().get(1));
    hung.pause();
    try {
      root.put("k", "v", 0);
      await()
          .untilAsserted(() -> {
            JsonObject row = figuresOf(root, hung.id());
            assertThat(row.getString("state")).isIn("down", "silent");
            assertThat(row.getLong("lag")).isPositive();
            assertThat(row.containsKey("engine")).isFalse();
          });
    } finally {
      hung.resume();
    }
    await().until(() -> figuresOf(root, hung.id()).getString("state").equals("up"));
  }

  @Test
  @Tag("gate")
  void aFollowerMovesTheLeaderAndListsTheNewTerm() {
    JsonClient root = root(cluster.followers().get(0));
    String to = Long.toHexString(cluster.followers().get(1).id());
    assertThat(root.call("POST /console/api/leader?to=1").getString("message"))
        .isEqualTo("etcdserver: bad leader transferee");
    assertThat(root.call("POST /console/api/leader?to=x").getString("message"))
        .contains("must be a hexadecimal member ID");
    assertThat(root.call("POST /console/api/leader?to=" + to).getMap()).isEmpty();
    await()
        .untilAsserted(() -> {
          JsonObject members = root.call("GET /console/api/members");
          assertThat(members.getJsonArray("terms").getJsonObject(0).getMap())
              .containsEntry("leader", to)
              .containsEntry("term", members.getValue("term"));
        });
  }

  @Test
  @Tag("gate")
  void aSlowRequestOfAnotherMemberIsListedWithItsKeyAndCause() {
    ClusterMember leader = cluster.leader();
    JsonClient writer = root(leader);
    JsonClient root = root(cluster.followers().get(0));
    cluster.followers().forEach(member -> member.slowDisk(Duration.ofMillis(250)));
    try {
      await()
          .untilAsserted(() -> {
            writer.put("/slow/<b>", "v", 0);
            assertThat(activity(root, leader, "slowRequests").getJsonObject(0).getMap())
                .containsEntry("kind", "PUT")
                .containsEntry("subject", "key \"/slow/<b>\"")
                .containsEntry("cause", "QUORUM");
          });
    } finally {
      cluster.followers().forEach(ClusterMember::restoreDisk);
    }
  }

  @Test
  @Tag("gate")
  void aWatcherWhoseClientDoesNotReadIsListed() throws IOException {
    ClusterMember member = cluster.leader();
    JsonClient watcher = root(member);
    JsonClient root = root(cluster.followers().get(0));
    JsonObject create = JsonClient.key("/w/").put("range_end", JsonClient.base64("/w0"));
    String request = new JsonObject().put("create_request", create).encode();
    try (InputStream unread =
        watcher.send("POST /v3/watch", request, BodyHandlers.ofInputStream()).body()) {
      assertThat(unread.read()).isEqualTo('{');
      await()
          .pollInterval(Duration.ofMillis(5))
          .untilAsserted(() -> {
            watcher.put("/w/k", MEGABYTE, 0);
            JsonArray streams = activity(root, member, "laggingStreams");
            assertThat(streams).hasSize(1);
            assertThat(streams.getJsonObject(0).getMap())
                .containsEntry("shape", "prefix")
                .containsEntry("key", JsonClient.base64("/w/"))
                .containsEntry("clientIsSlow", true);
          });
    }
    await().until(() -> activity(root, member, "laggingStreams").isEmpty());
  }

  @Test
  @Tag("gate")
  void aTicketGivesOneWholeBackupWithoutAToken() throws Exception {
    JsonClient root = root(cluster.member(0));
    JsonClient browser = new JsonClient(root.url());
    for (int i = 0; i < 4; i++) {
      root.put("/large/" + i, MEGABYTE, 0);
    }
    String link = backupLink(root);
    HttpResponse<byte[]> reply = browser.send(link, "", BodyHandlers.ofByteArray());
    byte[] file = reply.body();
    assertThat(reply.headers().firstValueAsLong("Content-Length")).hasValue(file.length);
    assertThat(file.length).isGreaterThan(4 * MEGABYTE.length());
    assertThat(file)
        .endsWith(
            MessageDigest.getInstance("SHA-256").digest(Arrays.copyOf(file, file.length - 32)));
    assertThat(browser.call(link).getString("message")).contains("was already used");

    // Far more than may be open at a time: one that the browser cancels is released.
    for (int i = 0; i < 10; i++) {
      await()
          .until(() -> {
            HttpResponse<InputStream> begun =
                browser.send(backupLink(root), "", BodyHandlers.ofInputStream());
            begun.body().close();
            return begun.statusCode() == 200;
          });
    }
  }

  @Test
  @Tag("gate")
  void aTicketIsWorthNoMoreThanItsUser() {
    JsonClient root = root(cluster.member(0));
    root.rpc("auth/user/add", new JsonObject().put("name", "eve").put("password", "p"));
    root.rpc("auth/user/grant", new JsonObject().put("user", "eve").put("role", "root"));
    String link = backupLink(new JsonClient(root.url()).login("eve", "p"));
    root.rpc("auth/user/revoke", new JsonObject().put("name", "eve").put("role", "root"));
    assertThat(root.call(link).getString("message")).isEqualTo("etcdserver: permission denied");
  }

  @Test
  @Tag("gate")
  void aSnapshotUnderWayIsListed() {
    try (MooringCluster slow =
        MooringCluster.builder()
            .members(3)
            .flag("max-held-log-bytes", "0")
            .flag("snapshot-send-rate-bytes", "1048576")
            .engine("lmdb")
            .memoryBudget(32 << 20)
            .start()) {
      ClusterMember behind = slow.followers().get(0);
      JsonClient caller = new JsonClient(slow.followers().get(1).clientUrl());
      long leader = slow.leader().id();
      slow.partition(behind);
      for (int i = 0; i < 16; i++) {
        caller.put("k" + i, MEGABYTE, 0);
      }
      slow.heal();
      await()
          .untilAsserted(() -> {
            JsonArray sending = figuresOf(caller, leader).getJsonArray("sendingSnapshots");
            assertThat(sending).hasSize(1);
            assertThat(sending.getJsonObject(0).getString("to"))
                .isEqualTo(Long.toHexString(behind.id()));
            assertThat(sending.getJsonObject(0).getLong("sent")).isPositive();
            assertThat(figuresOf(caller, behind.id()).getBoolean("receivingSnapshot")).isTrue();
          });
    }
  }

  private static JsonClient root(ClusterMember member) {
    return new JsonClient(member.clientUrl()).login("root", "p");
  }

  /** Returns what the route {@code members} says of a member. */
  private static JsonObject figuresOf(JsonClient caller, long memberId) {
    return caller.call("GET /console/api/members").getJsonArray("members").stream()
        .map(JsonObject.class::cast)
        .filter(row -> row.getString("id").equals(Long.toHexString(memberId)))
        .findAny()
        .orElseThrow();
  }

  private static String backupLink(JsonClient caller) {
    return "GET /console/api/backup?ticket="
        + caller.call("POST /console/api/backup/ticket").getString("ticket");
  }

  private static JsonArray activity(JsonClient caller, ClusterMember member, String part) {
    JsonObject all = caller.call("GET /console/api/members/activity").getJsonObject("members");
    assertThat(all.getMap()).containsKey(Long.toHexString(member.id()));
    return all.getJsonObject(Long.toHexString(member.id())).getJsonArray(part);
  }
}

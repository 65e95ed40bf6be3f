package io.mooring.registry.api;

import static io.mooring.testing.TestCluster.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Why instances left, on every member of a cluster. */
@Tag("gate")
class DeparturesTest {

  private static final String DEPARTED = "changes?departed=true";
  private static final List<String> NAMES = List.of("a", "b", "c");

  @Test
  void everyMemberExplainsEachCauseAfterARollingRestart(@TempDir Path directory) {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a", "b", "c");
      cluster.lead("a");
      cluster.stop("c");
      CatalogueClient api = new CatalogueClient(cluster.clientPort("a"));
      removeInEachWay(api);
      until(() -> api.each(DEPARTED, "cause").size() == 7);

      JsonObject before = api.get(DEPARTED);
      assertThat(api.each("problems", "problem")).containsExactly("vanished");
      Object problems = api.get("problems").getValue("problems");
      assertThat(before.getJsonArray("unresponsive")).containsExactly("c");
      assertThat(before.getJsonArray("changes").stream().map(DeparturesTest::describe))
          .containsExactlyInAnyOrder(
              "crashed lease-expired: lease expired from null",
              "revoked lease-revoked: lease revoked from 127.0.0.1",
              "deleted key-deleted: key deleted from 127.0.0.1",
              "txn key-deleted: key deleted from 127.0.0.1",
              "api deregistered: deregistered from 127.0.0.1",
              "java deregistered: deregistered from 127.0.0.1",
              "failed health-check: removed by a health check (ttl: no disk) from null");
      assertThat(api.get(DEPARTED + "&limit=6").getBoolean("truncated")).isTrue();
      CatalogueClient follower = new CatalogueClient(cluster.clientPort("b"));
      until(() -> follower.get(DEPARTED).getValue("changes").equals(before.getValue("changes")));
      api.rpc("kv/compaction", "{'revision':" + before.getLong("revision") + "}");

      cluster.start("c");
      until(() ->
          new CatalogueClient(cluster.clientPort("c"))
                  .each("changes", "cause").stream().filter(Objects::nonNull).count()
              == 7);
      for (String name : NAMES) {
        cluster.stop(name);
        cluster.start(name);
      }
      for (String name : NAMES) {
        CatalogueClient member = new CatalogueClient(cluster.clientPort(name));
        until(() -> member.get(DEPARTED).getJsonArray("unresponsive").isEmpty());
        assertThat(member.get(DEPARTED).getValue("changes"))
            .as(name)
            .isEqualTo(before.getValue("changes"));
        assertThat(member.get("problems").getValue("problems")).as(name).isEqualTo(problems);
      }

      cluster.lead("a");
      CatalogueClient restarted = new CatalogueClient(cluster.clientPort("a"));
      until(() -> restarted.get(DEPARTED).getJsonArray("unresponsive").isEmpty());
      ControlledMember hung = cluster.all().get(2);
      hung.pause();
      try {
        assertThat(restarted.get("changes").getJsonArray("unresponsive"))
            .as("an ordinary list does not wait for a member that has nothing to add")
            .isEmpty();
      } finally {
        hung.resume();
      }
    }
  }

  @Test
  void aRestartDoesNotDownloadTheDeparturesThatTheMemberHas(@TempDir Path directory) {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a", "b", "c");
      cluster.lead("a");
      CatalogueClient api = new CatalogueClient(cluster.clientPort("a"));
      api.register("pay", "early", "east", 0);
      api.delete("/microservices/pay/early");
      CatalogueClient first = new CatalogueClient(cluster.clientPort("c"));
      until(() -> first.each(DEPARTED, "cause").size() == 1);
      Path file = directory.resolve("c/member/departures");
      until(() -> {
        // The gap that follows a restart closes in the background.
        cluster.stop("c");
        boolean isComplete = !read(file).contains("\"completeRevision\":0");
        if (isComplete) {
          // A download would restore the earlier time that the others have recorded.
          write(file, read(file).replaceFirst("\"unixMs\":\\d+", "\"unixMs\":4102444800000"));
          api.register("pay", "missed", "east", 0);
          api.delete("/microservices/pay/missed");
        }
        cluster.start("c");
        CatalogueClient restarted = new CatalogueClient(cluster.clientPort("c"));
        until(() -> restarted.get(DEPARTED).getJsonArray("unresponsive").isEmpty());
        return isComplete;
      });

      CatalogueClient restarted = new CatalogueClient(cluster.clientPort("c"));
      until(() -> restarted.each(DEPARTED, "cause").size() == 2);
      assertThat(restarted.each(DEPARTED, "time")).endsWith("2100-01-01T00:00:00Z");
    }
  }

  private static String read(Path file) throws IOException {
    try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private static void write(Path file, String text) throws IOException {
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
      out.write(text.getBytes(UTF_8));
    }
  }

  @Test
  void aSingleMemberExplainsEachCauseAfterARestart(@TempDir Path directory) {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a");
      CatalogueClient api = new CatalogueClient(cluster.clientPort("a"));
      removeInEachWay(api);
      until(() -> api.each(DEPARTED, "cause").size() == 7);
      JsonObject before = api.get(DEPARTED);
      api.rpc("kv/compaction", "{'revision':" + before.getLong("revision") + "}");

      for (int restart = 0; restart < 2; restart++) {
        cluster.stop("a");
        cluster.start("a");
        assertThat(new CatalogueClient(cluster.clientPort("a")).each("problems", "problem"))
            .containsExactly("vanished");
        assertThat(new CatalogueClient(cluster.clientPort("a")).get(DEPARTED).getValue("changes"))
            .isEqualTo(before.getValue("changes"));
      }
    }
  }

  @Test
  void aShutdownRightAfterAMassRevokeKeepsItsDepartures(@TempDir Path directory) {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a");
      CatalogueClient api = new CatalogueClient(cluster.clientPort("a"));
      api.rpc("lease/grant", "{'ID':1,'TTL':600}");
      api.register("pay", "first", "east", 1);
      JsonObject stored =
          api.rpc("kv/range", JsonClient.key("/microservices/pay/first").encode())
              .getJsonArray("kvs")
              .getJsonObject(0);
      for (int batch = 0; batch < 200; batch++) {
        JsonArray puts = new JsonArray();
        for (int i = 0; i < 100; i++) {
          JsonObject put = JsonClient.key("/microservices/pay/" + batch + "-" + i);
          put.put("value", stored.getString("value")).put("lease", 1);
          puts.add(JsonObject.of("request_put", put));
        }
        api.rpc("kv/txn", JsonObject.of("success", puts).encode());
      }
      assertThat(api.each(DEPARTED, "cause")).isEmpty();

      api.rpc("lease/revoke", "{'ID':1}");
      cluster.stop("a");
      cluster.start("a");

      assertThat(new CatalogueClient(cluster.clientPort("a")).each(DEPARTED, "cause"))
          .containsOnly("lease-revoked");
    }
  }

  private static void removeInEachWay(CatalogueClient api) {
    api.rpc("lease/grant", "{'ID':1,'TTL':1}");
    api.register("pay", "crashed", "east", 1);
    api.rpc("lease/grant", "{'ID':2,'TTL':600}");
    api.register("pay", "revoked", "east", 2);
    api.rpc("lease/revoke", "{'ID':2}");
    api.register("pay", "deleted", "east", 0);
    api.delete("/microservices/pay/deleted");
    api.register("pay", "txn", "east", 0);
    String key = JsonClient.key("/microservices/pay/txn").encode();
    api.rpc("kv/txn", "{'success':[{'request_delete_range':" + key + "}]}");

    String instance = "{'service':'pay','id':'%s','endpoints':['tcp://h:1'],'checks':[%s]}";
    String critical = "{'service':'pay','id':'%s','status':'critical','reason':'no disk'}";
    api.call("POST register", instance.formatted("failed", "{'ttl':'1h','removeAfter':'1s'}"));
    api.call("POST renew", critical.formatted("failed"));
    api.call("POST register", instance.formatted("api", "{'ttl':'1h','removeAfter':'1h'}"));
    api.call("POST renew", critical.formatted("api"));
    api.call("POST deregister", "{'service':'pay','id':'api'}");

    try (MooringClient client = MooringClient.connect("http://127.0.0.1:" + api.port())) {
      client
          .registry()
          .register(ServiceInstance.builder("pay", "tcp://h:1").id("java").build())
          .join()
          .close();
    }
  }

  private static String describe(Object left) {
    JsonObject change = (JsonObject) left;
    String id = change.getJsonObject("instance").getString("id");
    return id
        + " "
        + change.getString("cause")
        + ": "
        + change.getString("reason")
        + " from "
        + change.getString("clientAddress");
  }
}

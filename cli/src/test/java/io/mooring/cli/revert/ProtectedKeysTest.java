package io.mooring.cli.revert;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code mooring revert} leaves alone, on a member that serves Consul's API. */
@Tag("gate")
class ProtectedKeysTest {

  @TempDir Path directory;

  private TestNode node;
  private MooringClient client;
  private BlockingClient store;
  private JsonClient consul;

  @BeforeEach
  void start() {
    int port = Tools.freePort();
    node =
        TestNode.start(
            directory.resolve("data"),
            "memory",
            "--listen-consul=127.0.0.1:" + port,
            "--bcrypt-cost=4");
    client = MooringClient.connect("127.0.0.1:" + node.clientPort());
    store = client.blocking();
    consul = new JsonClient(port);
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void locksOfConsulStayWithTheirHolders() {
    String semaphore = "kv/semaphore/.lock?flags=16210313421097356768";
    String first = session();
    put("kv/taken-over?acquire=" + first, "first");
    put("kv/released?acquire=" + first, "first");
    put("kv/locked-later", "nobody");
    put(semaphore, "first");
    put("kv/setting?flags=7", "good");
    String backup = directory.resolve("backup.db").toString();
    terminal().output("snapshot save", backup);
    long good = revision();
    put("kv/released?release=" + first, "free");
    put("session/destroy/" + first, "");
    String second = session();
    put("kv/taken-over?acquire=" + second, "second");
    put("kv/locked-later?acquire=" + second, "second");
    put(semaphore, "second");

    for (String prefix : List.of("/", "/consul/kv/")) {
      for (String source : List.of("--to-revision=" + good, "--from=" + backup)) {
        put("kv/setting?flags=7", "wrong");
        Terminal terminal = terminal();
        String output = terminal.output("revert --delete-newer --apply --prefix " + prefix, source);
        assertThat(output.lines().filter(line -> !line.matches("(skip| ) .*")))
            .containsExactly("change /consul/kv/setting");
        assertThat(terminal.err())
            .contains("skipping 4 keys with a current or earlier Consul lock");
      }
    }
    JsonArray lock = new JsonArray(consul.send("GET /v1/kv/taken-over", "").body());
    assertThat(lock.getJsonObject(0).getString("Session")).isEqualTo(second);
  }

  @Test
  void ownRecordsAndInstancesOnStandbyStayInEveryNamespace() {
    for (String root : List.of("", "/namespaces/test")) {
      store.put(root + "/services/pay/failed", "up");
      store.put(root + "/services/pay/deleted", "up");
      store.put(root + "/mooring/registry/control/pay/failed", "drained");
      store.put(root + "/mooring/clients/1", "written");
      store.put(root + "/mooring/of-a-user", "good");
      long good = revision();
      store.put(root + "/mooring/registry/standby/pay/failed", "down");
      store.delete(root + "/services/pay/failed");
      store.delete(root + "/services/pay/deleted");
      store.delete(root + "/mooring/registry/control/pay/failed");
      store.delete(root + "/mooring/clients/1");
      store.delete(root + "/mooring/of-a-user");

      String output = terminal().output("revert --prefix / --delete-newer --to-revision " + good);

      assertThat(output.lines().filter(line -> !line.matches("(skip| ) .*")))
          .containsExactly(
              "restore " + root + "/mooring/of-a-user",
              "restore " + root + "/services/pay/deleted");
    }
  }

  @Test
  void aUserWhoCannotSeeTheLocksRevertsNoValueOfConsul() {
    store.put("/config/a", "good");
    store.put("/consul/kv/a", "good");
    long good = revision();
    store.put("/config/a", "wrong");
    store.put("/consul/kv/a", "wrong");
    terminal().output("user add root:p");
    terminal().output("user add ann:p");
    terminal().output("auth namespace default --grant ann");
    terminal().output("auth enable");

    Terminal ann = terminal();
    assertThat(ann.output("revert --user ann:p --prefix /consul/kv/ --apply --to-revision " + good))
        .isEqualTo("skip /consul/kv/a\n");
    assertThat(ann.err()).contains("checking for locks requires the root role");
    assertThat(terminal().output("revert --user ann:p --prefix /config/ --to-revision " + good))
        .startsWith("change /config/a");
  }

  private Terminal terminal() {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + node.clientPort()));
  }

  private long revision() {
    return store.execute(Get.key("any")).revision();
  }

  private String session() {
    String reply = consul.send("PUT /v1/session/create", "{\"LockDelay\": \"0s\"}").body();
    return new JsonObject(reply).getString("ID");
  }

  private void put(String path, String body) {
    assertThat(consul.send("PUT /v1/" + path, body).body()).isEqualToIgnoringWhitespace("true");
  }
}

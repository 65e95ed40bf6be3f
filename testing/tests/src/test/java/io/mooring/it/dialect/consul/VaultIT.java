package io.mooring.it.dialect.consul;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two servers of Vault keep their data, their lock and their registrations in Mooring. */
@Tag("gate")
class VaultIT {

  @SuppressWarnings("InlineFormatString") // a long template
  private static final String CONFIGURATION =
      """
      disable_mlock = true
      api_addr = "http://127.0.0.1:%1$s"
      cluster_addr = "https://127.0.0.1:%2$s"
      listener "tcp" {
        address = "127.0.0.1:%1$s"
        cluster_address = "127.0.0.1:%2$s"
        tls_disable = true
      }
      storage "consul" {
        address = "%3$s"
        session_ttl = "10s"
        lock_wait_time = "2s"
      }
      """;

  // The statuses of sys/health.
  private static final int ACTIVE = 200;
  private static final int STANDBY = 429;
  private static final int NOT_INITIALIZED = 501;
  private static final int SEALED = 503;

  private final Path program = Tools.needFromCondaForge("vault", "vault");

  @TempDir Path temp;

  @Test
  void itInitializesUnsealsAndFailsOver() throws IOException {
    try (MooringCluster mooring = MooringCluster.builder().members(3).consul().start();
        ServerProcess first = start(mooring.member(0));
        ServerProcess second = start(mooring.member(1))) {
      awaitHealth(first, NOT_INITIALIZED);
      JsonObject keys =
          new JsonObject(
              ok(clientOf(first), "PUT /v1/sys/init", "{'secret_shares':1,'secret_threshold':1}"));
      String unseal = JsonObject.of("key", keys.getJsonArray("keys").getString(0)).encode();
      String token = keys.getString("root_token");

      ok(clientOf(first), "PUT /v1/sys/unseal", unseal);
      awaitHealth(first, ACTIVE);
      awaitHealth(second, SEALED);
      ok(clientOf(second), "PUT /v1/sys/unseal", unseal);
      awaitHealth(second, STANDBY);
      awaitActiveService(mooring.member(2), first);

      JsonClient before = clientOf(first).with("X-Vault-Token", token);
      ok(before, "POST /v1/sys/mounts/secret", "{'type':'kv'}");
      ok(before, "PUT /v1/secret/kept", "{'word':'anchor'}");
      ok(before, "PUT /v1/secret/deleted", "{'word':'rope'}");
      ok(before, "DELETE /v1/secret/deleted", "");

      first.kill9(); // its session expires, and then the lock delay passes
      awaitHealth(second, ACTIVE);

      JsonClient after = clientOf(second).with("X-Vault-Token", token);
      assertThat(ok(after, "GET /v1/secret/kept", "")).contains("anchor");
      ok(after, "PUT /v1/secret/new", "{'word':'buoy'}");
      assertThat(ok(after, "GET /v1/secret?list=true", "")).contains("[\"kept\",\"new\"]");
      awaitActiveService(mooring.member(2), second);
    }
  }

  private ServerProcess start(ClusterMember member) throws IOException {
    int port = Tools.freePort();
    Path file = temp.resolve(port + ".hcl");
    Files.writeString(
        file, CONFIGURATION.formatted(port, Tools.freePort(), member.consulUrl().getAuthority()));
    // Without an address of D-Bus, one of Vault's libraries starts a daemon that outlasts it.
    Map<String, String> environment =
        Map.of("HOME", temp.toString(), "DBUS_SESSION_BUS_ADDRESS", "/dev/null");
    return ServerProcess.run(
        List.of(program.toString(), "server", "-config=" + file), environment, port);
  }

  private static JsonClient clientOf(ServerProcess vault) {
    return new JsonClient(vault.clientPort());
  }

  private static String ok(JsonClient vault, String line, String body) {
    var reply = vault.send(line, body.replace('\'', '"'));
    assertThat(reply.statusCode()).as("%s: %s", line, reply.body()).isIn(200, 204);
    return reply.body();
  }

  private static void awaitHealth(ServerProcess vault, int status) {
    patiently()
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() ->
            assertThat(clientOf(vault).get("/v1/sys/health").statusCode())
                .as(vault::output)
                .isEqualTo(status));
  }

  /** Clients find the active server by its tag. */
  private static void awaitActiveService(ClusterMember member, ServerProcess vault) {
    JsonClient consul = new JsonClient(member.consulUrl().resolve("/v1/"));
    patiently()
        .untilAsserted(() ->
            assertThat(new JsonArray(consul.get("health/service/vault?passing&tag=active").body()))
                .extracting(it -> ((JsonObject) it).getJsonObject("Service").getInteger("Port"))
                .containsExactly(vault.clientPort()));
  }

  private static ConditionFactory patiently() {
    return await().atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofMillis(250));
  }
}

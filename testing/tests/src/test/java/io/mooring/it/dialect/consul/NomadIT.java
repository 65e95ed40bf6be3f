package io.mooring.it.dialect.consul;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.it.ServerProcess;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nomad places a job with a service, finds it healthy by its checks, and removes it again. */
@Tag("gate")
class NomadIT {

  /** It stays on loopback: the fingerprinters env_* would call the metadata services of clouds. */
  @SuppressWarnings("InlineFormatString") // a long template
  private static final String CONFIGURATION =
      """
      name = "worker"
      data_dir = "%s"
      bind_addr = "127.0.0.1"
      disable_update_check = true
      disable_anonymous_signature = true
      ports {
        http = %s
        rpc = %s
        serf = %s
      }
      advertise {
        http = "127.0.0.1"
        rpc = "127.0.0.1"
        serf = "127.0.0.1"
      }
      server {
        enabled = true
        bootstrap_expect = 1
      }
      client {
        enabled = true
        network_interface = "lo"
        cpu_total_compute = 1000
        options {
          "driver.allowlist" = "raw_exec"
          "fingerprint.allowlist" = "arch,consul,cpu,host,memory,network,nomad,signal,storage"
          "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce"
        }
      }
      plugin "raw_exec" {
        config {
          enabled = true
        }
      }
      consul {
        address = "%s"
        server_auto_join = false
        client_auto_join = false
      }
      """;

  /** Its task only waits. The test answers the checks, at the port that the job reserves. */
  @SuppressWarnings("InlineFormatString") // a long template
  private static final String JOB =
      """
      {"Job":{"ID":"shop","Type":"service","TaskGroups":[{
        "Name":"shop",
        "Update":{"MaxParallel":1,"HealthCheck":"checks","MinHealthyTime":1000000000},
        "Networks":[{"ReservedPorts":[{"Label":"web","Value":%s}]}],
        "Services":[{"Name":"shop","PortLabel":"web","Tags":["v1"],"Checks":[
          {"Name":"page","Type":"http","Path":"/","Interval":1000000000,"Timeout":20000000000},
          {"Name":"port","Type":"tcp","Interval":1000000000,"Timeout":20000000000}]}],
        "Tasks":[{"Name":"wait","Driver":"raw_exec","Resources":{"CPU":20,"MemoryMB":64},
          "Config":{"command":"/bin/sleep","args":["600"]}}]}]}}
      """;

  private final Path program = Tools.needFromCondaForge("nomad", "nomad=1.11");
  private final AtomicInteger status = new AtomicInteger(200);

  @TempDir Path temp;

  @Test
  void aJobWithAServiceIsPlacedCheckedAndRemoved() throws IOException {
    HttpServer web = startWebServer();
    try (MooringCluster mooring = MooringCluster.builder().consul().healthChecks().start();
        ServerProcess process = start(mooring.member(0))) {
      JsonClient nomad = new JsonClient(process.clientPort());
      JsonClient consul = new JsonClient(mooring.member(0).consulUrl().resolve("/v1/"));
      awaitText(process, nomad, "/v1/nodes", "\"Status\":\"ready\"");
      awaitText(process, consul, "health/service/nomad-client?passing", "nomad-client");

      int port = web.getAddress().getPort();
      var submitted = nomad.send("POST /v1/jobs", JOB.formatted(port));
      assertThat(submitted.statusCode()).as(submitted.body()).isEqualTo(200);
      try {
        awaitText(process, nomad, "/v1/job/shop/deployment", "\"Status\":\"successful\"");
        awaitText(process, consul, "health/service/shop?passing&tag=v1", "\"Port\":" + port);
        assertThat(new JsonArray(consul.get("health/checks/shop").body()))
            .extracting(check -> ((JsonObject) check).getString("Type"))
            .containsExactlyInAnyOrder("http", "tcp");

        status.set(500);
        awaitText(process, consul, "health/checks/shop", "HTTP 500");
      } finally {
        stopJob(process, nomad);
      }
      patiently().until(() -> consul.get("health/service/shop").body(), "[]"::equals);
    } finally {
      web.stop(0);
    }
  }

  /** A task would outlive its agent. Its directory is removed once it has exited. */
  private void stopJob(ServerProcess process, JsonClient nomad) {
    nomad.send("DELETE /v1/job/shop?purge=true", "");
    patiently()
        .untilAsserted(() -> {
          nomad.send("PUT /v1/system/gc", "");
          nomad.get("/v1/client/gc");
          assertThat(temp.resolve("data/alloc")).as(process::output).isEmptyDirectory();
        });
  }

  private HttpServer startWebServer() throws IOException {
    HttpServer web =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    web.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(status.get(), -1);
          exchange.close();
        });
    web.start();
    return web;
  }

  private ServerProcess start(ClusterMember member) throws IOException {
    int port = Tools.freePort();
    Path file = temp.resolve("nomad.hcl");
    Files.writeString(
        file,
        CONFIGURATION.formatted(
            temp.resolve("data"),
            port,
            Tools.freePort(),
            Tools.freePort(),
            member.consulUrl().getAuthority()));
    List<String> command = new ArrayList<>();
    if (System.getProperty("user.name").equals("root")) {
      // As root it would leave control groups and mounts on the machine.
      String unshare = Tools.need("unshare", "util-linux").toString();
      command.addAll(List.of(unshare, "--user", "--map-user=1000", "--map-group=1000"));
    }
    command.addAll(List.of(program.toString(), "agent", "-config=" + file));
    return ServerProcess.run(
        command, Map.of("HOME", temp.toString(), "CHECKPOINT_DISABLE", "1"), port);
  }

  private static void awaitText(ServerProcess nomad, JsonClient server, String path, String text) {
    patiently()
        .failFast(() -> assertThat(nomad.isAlive()).as(nomad::output).isTrue())
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() -> assertThat(server.get(path).body()).as(nomad::output).contains(text));
  }

  private static ConditionFactory patiently() {
    return await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(250));
  }
}

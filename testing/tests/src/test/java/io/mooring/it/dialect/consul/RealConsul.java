package io.mooring.it.dialect.consul;

import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** One server of Consul that is its own agent. It keeps its state in memory. */
final class RealConsul implements AutoCloseable {

  @SuppressWarnings("InlineFormatString") // a multiline configuration file
  private static final String CONFIGURATION =
      """
      disable_update_check = true
      disable_coordinates = true
      connect { enabled = false }
      ports { http = %s, server = %s, serf_lan = %s, serf_wan = -1, dns = -1, grpc = -1 }
      """;

  private final ServerProcess process;
  private final JsonClient http;
  private final String node;

  /** Starts it, and waits until its node is in the catalog. Skips the test without the program. */
  RealConsul(String node, String nodeId) {
    String program = Tools.needFromCondaForge("consul", "consul=1.7.3").toString();
    int port = Tools.freePort();
    List<String> command =
        List.of(
            program,
            "agent",
            "-dev",
            "-log-level=info",
            "-bind=127.0.0.1",
            "-client=127.0.0.1",
            "-node=" + node,
            "-node-id=" + nodeId,
            "-hcl=" + CONFIGURATION.formatted(port, Tools.freePort(), Tools.freePort()));
    this.node = node;
    this.http = new JsonClient(URI.create(ServerProcess.url(port) + "/v1/"));
    this.process =
        ServerProcess.run(command, Map.of(), port)
            .whenReady("member joined, marking health alive")
            .whenReady("Synced node info");
  }

  URI url() {
    return http.url();
  }

  /** Removes all that calls have stored. */
  void reset() {
    fieldOfEach("session/list", "ID").forEach(id -> put("session/destroy/" + id, ""));
    http.send("DELETE kv/?recurse", "");
    namesIn("agent/services").forEach(id -> put("agent/service/deregister/" + id, ""));
    namesIn("agent/checks").forEach(id -> put("agent/check/deregister/" + id, ""));
    fieldOfEach("catalog/nodes", "Node")
        .filter(other -> !other.equals(node))
        .forEach(other -> put("catalog/deregister", JsonObject.of("Node", other).encode()));
    await()
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .until(
            () -> fieldOfEach("health/state/any", "CheckID").toList(),
            List.of("serfHealth")::equals);
  }

  private void put(String path, String body) {
    http.send("PUT " + path, body);
  }

  private Stream<String> namesIn(String path) {
    return new JsonObject(http.get(path).body()).fieldNames().stream();
  }

  private Stream<String> fieldOfEach(String path, String field) {
    return new JsonArray(http.get(path).body())
        .stream().map(element -> ((JsonObject) element).getString(field));
  }

  @Override
  public void close() {
    process.close();
  }
}

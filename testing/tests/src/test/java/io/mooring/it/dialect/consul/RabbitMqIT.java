package io.mooring.it.dialect.consul;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two brokers of RabbitMQ 3.10 find each other with the defaults of its plugin for Consul. With
 * those, both register the same id without an address, and take the name of a node for a host.
 *
 * <p>Each broker has a host of its own: an address on loopback, with a name that only the brokers
 * and the member know.
 */
@Tag("gate")
class RabbitMqIT {

  @SuppressWarnings("InlineFormatString") // a multiline configuration file
  private static final String CONFIGURATION =
      """
      cluster_formation.peer_discovery_backend = consul
      cluster_formation.consul.host = 127.0.0.1
      cluster_formation.consul.port = %s
      listeners.tcp = none
      """;

  private static final String ERLANG_HOSTS =
      """
      {lookup, [file]}.
      {host, {127,0,0,2}, ["mq1"]}.
      {host, {127,0,0,3}, ["mq2"]}.
      """;

  private static final String JAVA_HOSTS =
      """
      127.0.0.1 localhost
      127.0.0.2 mq1
      127.0.0.3 mq2
      """;

  /** Erlang's name server, epmd, can have one broker with the name {@code rabbit}. */
  private record Host(String name, String address, int epmdPort) {}

  private final Path program = Tools.needFromCondaForge("rabbitmq-server", "rabbitmq-server=3.10");
  private final Deque<ServerProcess> processes = new ArrayDeque<>();

  @TempDir Path temp;

  @AfterEach
  void stopInReverseOrder() {
    for (ServerProcess process : processes) {
      List<ProcessHandle> children =
          ProcessHandle.of(process.pid()).stream().flatMap(ProcessHandle::descendants).toList();
      process.close();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Test
  void twoBrokersFormOneCluster() throws IOException {
    Host one = new Host("mq1", "127.0.0.2", Tools.freePort());
    Host two = new Host("mq2", "127.0.0.3", Tools.freePort());
    Path hosts = Files.writeString(temp.resolve("hosts"), JAVA_HOSTS);
    try (MooringCluster mooring =
        MooringCluster.builder()
            .consul()
            .flag("consul-nodes", "host")
            .childProcess("-Djdk.net.hosts.file=" + hosts)
            .start()) {
      URI url = mooring.member(0).consulUrl();
      startNameServer(one, two);
      startNameServer(two, one);
      ServerProcess first = startBroker(one, url);
      ServerProcess second = startBroker(two, url);

      assertThat(second.output().lines().filter(line -> line.matches("(?i).*(peer|cluster).*")))
          .anyMatch(line -> line.contains("'rabbit@mq1' selected for auto-clustering"));
      first.awaitOutput("rabbit on node rabbit@mq2 up");
      String passing =
          new JsonClient(url.resolve("/v1/")).get("health/service/rabbitmq?passing").body();
      assertThat(new JsonArray(passing))
          .extracting(it -> ((JsonObject) it).getJsonObject("Node").getString("Node"))
          .containsExactly("mq1", "mq2");
    }
  }

  /** A broker asks any host at the port of its own epmd, so a relay answers there for the other. */
  private void startNameServer(Host host, Host other) {
    String port = Integer.toString(host.epmdPort());
    start(Map.of(), beside("epmd"), "-d", "-port", port, "-address", host.address())
        .awaitOutput("epmd running");
    startRelay(host.address(), other.epmdPort(), "127.0.0.1:" + port);
  }

  private void startRelay(String address, int port, String target) {
    String listen = "TCP-LISTEN:%s,bind=%s,fork".formatted(port, address);
    start(Map.of(), beside("socat"), "-d", "-d", listen, "TCP:" + target)
        .awaitOutput("listening on");
  }

  private ServerProcess startBroker(Host host, URI consul) throws IOException {
    // Through this relay its calls come from the address of its host.
    int consulPort = Tools.freePort();
    startRelay("127.0.0.1", consulPort, consul.getAuthority() + ",bind=" + host.address());

    Path home = Files.createDirectory(temp.resolve(host.name()));
    String address = "{" + host.address().replace('.', ',') + "}";
    Map<String, String> environment = new HashMap<>();
    environment.put("HOME", home.toString());
    environment.put("PATH", program.getParent() + ":" + System.getenv("PATH"));
    environment.put("RUNNING_UNDER_SYSTEMD", "true"); // so the script becomes the broker's process
    environment.put("ERL_INETRC", write(home, "inetrc", ERLANG_HOSTS));
    environment.put("ERL_EPMD_PORT", Integer.toString(host.epmdPort()));
    environment.put(
        "ERL_AFLAGS",
        "+S 1 -start_epmd false -setcookie test -kernel inet_dist_use_interface " + address);
    environment.put("RABBITMQ_NODENAME", "rabbit@" + host.name());
    environment.put("RABBITMQ_DIST_PORT", Integer.toString(Tools.freePort()));
    environment.put("RABBITMQ_MNESIA_BASE", home.resolve("data").toString());
    environment.put("RABBITMQ_LOG_BASE", home.toString());
    environment.put("RABBITMQ_LOGS", "-");
    environment.put(
        "RABBITMQ_CONFIG_FILE", write(home, "rabbitmq.conf", CONFIGURATION.formatted(consulPort)));
    environment.put(
        "RABBITMQ_ENABLED_PLUGINS_FILE",
        write(home, "plugins", "[rabbitmq_peer_discovery_consul]."));
    ServerProcess broker = start(environment, program.toString());
    broker.awaitOutput("Server startup complete");
    return broker;
  }

  /** Returns a program that the package of RabbitMQ brings with it. */
  private String beside(String name) {
    return program.resolveSibling(name).toString();
  }

  private static String write(Path directory, String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  private ServerProcess start(Map<String, String> environment, String... command) {
    ServerProcess process = ServerProcess.run(List.of(command), environment, 0);
    processes.push(process);
    return process;
  }
}

package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.Session;
import io.mooring.client.VertxClients;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A rolling restart and a member removal cost no healthy instance its lease or registration. The
 * instances use gRPC, Consul and Eureka, both directly and through HAProxy with TCP checks.
 */
@Tag("gate")
class RollingRestartIT {

  private static final int MEMBERS = 3;
  private static final int TTL_SECONDS = 10;
  private static final int DOCKER_GRACE_SECONDS = 10;

  /** The time that a shutdown takes must not grow with the number of connections. */
  private static final int IDLE_CLIENTS = 700;

  @TempDir Path temp;

  private final List<Integer> consulPorts = freePorts();
  private final List<Integer> eurekaPorts = freePorts();
  private final int proxiedGrpc = Tools.freePort();
  private final int proxiedConsul = Tools.freePort();
  private final int proxiedEureka = Tools.freePort();
  private final Vertx vertx = Vertx.vertx();
  private final ScheduledExecutorService heartbeats = Executors.newScheduledThreadPool(5);
  private final Queue<String> losses = new ConcurrentLinkedQueue<>();

  @AfterEach
  void stopClients() {
    heartbeats.shutdownNow();
    vertx.close().await();
  }

  @Test
  void noHealthyInstanceIsLost() throws IOException {
    Path haproxy = Tools.need("haproxy", "haproxy");
    List<Program> programs = IntStream.range(0, MEMBERS).mapToObj(this::program).toList();
    try (ServerCluster cluster = ServerCluster.startDirect(temp, programs);
        ServerProcess proxy = startProxy(haproxy, cluster.clientPorts())) {
      IntStream.range(0, MEMBERS).forEach(member -> awaitReady(cluster, member));
      List<Session> sessions =
          List.of(openSession(cluster.clientPorts()), openSession(List.of(proxiedGrpc)));
      connectIdleClients(cluster.clientPorts().get(0));
      // Like an application with a local agent, these know only one address.
      register("direct", consulPorts.get(0), eurekaPorts.get(0));
      register("proxied", proxiedConsul, proxiedEureka);
      repeat(this::checkListed);

      for (int member = 0; member < MEMBERS; member++) {
        cluster.process(member).sigterm();
        assertExits(cluster, member);
        cluster.restart(member);
        awaitReady(cluster, member);
      }
      cluster.remove(0, cluster.memberId(2));
      assertExits(cluster, 2);

      await().during(Duration.ofSeconds(TTL_SECONDS + 1)).until(proxy::isAlive);
      checkListed();
      assertThat(losses).isEmpty();
      assertThat(sessions).noneMatch(session -> session.state().isFinal());
    }
  }

  private static void assertExits(ServerCluster cluster, int member) {
    assertThat(cluster.process(member).awaitEnd(DOCKER_GRACE_SECONDS)).isZero();
  }

  private static void awaitReady(ServerCluster cluster, int member) {
    cluster.process(member).awaitOutput("ready to serve client requests");
  }

  private Program program(int member) {
    return Program.mooring(
        "lmdb",
        "--election-timeout=1000",
        "--listen-consul=127.0.0.1:" + consulPorts.get(member),
        "--listen-eureka=127.0.0.1:" + eurekaPorts.get(member));
  }

  private ServerProcess startProxy(Path haproxy, List<Integer> grpcPorts) throws IOException {
    String config =
        """
        global
          maxconn 200
        defaults
          mode tcp
          option redispatch 1
          timeout connect 5s
          timeout client 1m
          timeout server 1m
        """
            + listener(proxiedGrpc, grpcPorts)
            + listener(proxiedConsul, consulPorts)
            + listener(proxiedEureka, eurekaPorts);
    Path file = Files.writeString(temp.resolve("haproxy.cfg"), config);
    return ServerProcess.run(
        List.of(haproxy.toString(), "-db", "-f", file.toString()), Map.of(), proxiedGrpc);
  }

  private static String listener(int port, List<Integer> backends) {
    StringBuilder text =
        new StringBuilder("listen p%s\n  bind 127.0.0.1:%s\n".formatted(port, port));
    for (int backend : backends) {
      text.append(
          "  server m%s 127.0.0.1:%s check inter 500ms rise 1\n".formatted(backend, backend));
    }
    return text.toString();
  }

  private ClientBuilder client(List<Integer> ports) {
    return VertxClients.runOn(vertx, MooringClient.builder())
        .endpoints(ports.stream().map(ServerProcess::url).toList())
        .discoverMembers(false)
        .executor(Runnable::run)
        .timeout(Duration.ofMinutes(1));
  }

  private Session openSession(List<Integer> ports) {
    return client(ports).build().openSession(Duration.ofSeconds(TTL_SECONDS)).join();
  }

  private void connectIdleClients(int port) {
    Stream.generate(() -> client(List.of(port)).failoverTimeout(Duration.ofMinutes(1)).build())
        .limit(IDLE_CLIENTS)
        .map(client -> client.get("key"))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** Registers one instance with Consul and one with Eureka, and starts their heartbeats. */
  private void register(String id, int consulPort, int eurekaPort) {
    ConsulClient consul = consul(consulPort);
    consul.put(
        "agent/service/register",
        "{'Name':'pay','ID':'%s','Check':{'TTL':'%ss','Status':'passing'}}"
            .formatted(id, TTL_SECONDS));
    repeat(() -> consul.code("PUT agent/check/pass/service:" + id));

    EurekaClient eureka = eureka(eurekaPort);
    JsonObject instance =
        EurekaClient.instance("SHOP", id)
            .put("leaseInfo", JsonObject.of("durationInSecs", TTL_SECONDS));
    assertThat(eureka.register(instance)).isEqualTo(204);
    repeat(() -> {
      if (eureka.code("PUT apps/SHOP/" + id) == 404) {
        losses.add("Eureka has dropped " + id);
      }
    });
  }

  private void checkListed() {
    List<String> passing = consul(proxiedConsul).ids("health/service/pay?passing");
    if (!passing.containsAll(List.of("direct", "proxied"))) {
      losses.add("Consul lists only " + passing);
    }
    List<String> up = eureka(proxiedEureka).each("apps", "status");
    if (!up.containsAll(List.of("direct UP", "proxied UP"))) {
      losses.add("Eureka lists only " + up);
    }
  }

  /** Sends a request each second. Like a real client, it ignores a member that is down. */
  private void repeat(Runnable request) {
    Runnable attempt =
        () -> {
          try {
            request.run();
          } catch (RuntimeException | AssertionError unavailable) {
            // The next attempt follows.
          }
        };
    var _ = heartbeats.scheduleWithFixedDelay(attempt, 1, 1, TimeUnit.SECONDS);
  }

  private static ConsulClient consul(int port) {
    return new ConsulClient(new JsonClient(URI.create(ServerProcess.url(port) + "/v1/")));
  }

  private static EurekaClient eureka(int port) {
    return new EurekaClient(new JsonClient(URI.create(ServerProcess.url(port) + "/eureka/")));
  }

  private static List<Integer> freePorts() {
    return Stream.generate(Tools::freePort).limit(MEMBERS).toList();
  }
}

package io.mooring.it.dialect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.api.testing.Covers;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** What the policy for outages holds of Consul's nodes and checks, by the test kit's clock. */
@Tag("gate")
class ConsulHoldsIT {

  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** Tests the number of a probed server. */
  private volatile IntPredicate answers = number -> true;

  private final List<HttpServer> servers = new ArrayList<>();
  private MooringCluster cluster;
  private ConsulClient consul;

  @BeforeEach
  void start() {
    cluster = MooringCluster.builder().consul().healthChecks().flag("preset", "registry").start();
    consul = ConsulClient.of(cluster.leader());
  }

  @AfterEach
  void stop() {
    cluster.close();
    servers.forEach(server -> server.stop(0));
  }

  /** Starts a server, and returns the fields of a check that probes it. */
  private String probe(String address, int number) {
    HttpServer server;
    try {
      server = HttpServer.create(new InetSocketAddress(address, 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext(
        "/",
        exchange -> {
          if (answers.test(number)) {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
          }
        });
    server.start();
    servers.add(server);
    return "'HTTP':'http://%s:%s/','Interval':'1m','Timeout':'1s'"
        .formatted(address, server.getAddress().getPort());
  }

  private List<String> passing() {
    return consul.ids("health/service/web?passing");
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(MINUTE).untilAsserted(assertion);
  }

  /** The address of the caller names its node. */
  private void putFrom(String address, String path, String body) throws IOException {
    URI url = cluster.leader().consulUrl();
    String request =
        "PUT /v1/%s HTTP/1.1\r\nHost: consul\r\nConnection: close\r\nContent-Length: %s\r\n\r\n%s"
            .formatted(path, body.length(), body.replace('\'', '"'));
    try (Socket socket =
        new Socket(url.getHost(), url.getPort(), InetAddress.getByName(address), 0)) {
      socket.getOutputStream().write(request.getBytes(UTF_8));
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
          .startsWith("HTTP/1.1 200");
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
  @Covers({"G2", "G3"})
  void nodesAndInstancesTogetherTakeOutNoMoreThanTheShare() throws IOException {
    for (int host = 0; host < 6; host++) {
      String address = "127.0.0." + (10 + host);
      putFrom(
          address,
          "agent/service/register",
          "{'Name':'web','Check':{%s}}".formatted(probe(address, host)));
      putFrom(
          address,
          "agent/check/register",
          "{'Name':'host',%s}".formatted(probe(address, 10 + host)));
    }
    cluster.advance(MINUTE);
    eventually(() -> assertThat(passing()).hasSize(6));

    answers = number -> number >= 3; // three instances
    cluster.advance(MINUTE);
    assertThat(passing()).hasSize(3);
    answers = number -> number >= 3 && number < 13; // and the nodes of the other three
    cluster.advance(MINUTE);
    cluster.advance(MINUTE);
    assertThat(passing()).hasSize(3);

    cluster.advance(Duration.ofMinutes(5));
    eventually(() -> assertThat(passing()).isEmpty());
  }

  /** Registers four instances, and locks a key with a session on the check of the first. */
  private void registerAndLock(IntFunction<String> check) {
    for (int id = 0; id < 4; id++) {
      consul.put(
          "agent/service/register",
          "{'Name':'web','ID':'web-%s','Check':{%s,'Status':'passing'}}"
              .formatted(id, check.apply(id)));
    }
    String session = consul.session("{'Checks':['service:web-0']}");
    assertThat(consul.put("kv/leader?acquire=" + session, "")).isEqualTo("true");
  }

  @Test
  @Covers({"G3", "L11"})
  void aTtlCheckWithASessionIsNotHeld() {
    registerAndLock(id -> "'TTL':'60s'");
    cluster.member(0).restart(); // which begins a grace
    cluster.advance(Duration.ofSeconds(70));

    assertThat(passing()).containsExactlyInAnyOrder("web-1", "web-2", "web-3");
    eventually(() -> assertThat(consul.get("kv/leader")).doesNotContain("Session"));
  }

  @Test
  @Covers({"G3", "L11"})
  void aProbeWithASessionIsNotHeld() {
    registerAndLock(id -> probe("127.0.0.1", id));
    cluster.advance(MINUTE);
    answers = number -> number < 2;
    cluster.advance(MINUTE);
    assertThat(passing()).containsExactlyInAnyOrder("web-0", "web-1");

    answers = number -> false;
    cluster.advance(MINUTE);
    assertThat(passing()).containsExactly("web-1");
    eventually(() -> assertThat(consul.get("kv/leader")).doesNotContain("Session"));
  }
}

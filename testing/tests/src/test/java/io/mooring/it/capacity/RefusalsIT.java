package io.mooring.it.capacity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.RawHttp2;
import io.mooring.testing.Calls;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The refusals of what clients hold end when the program that holds it does. Each other reason has
 * a test named {@code theRefusalEndsWithItsCause} beside its queue.
 */
@Tag("gate")
@Covers("O24")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several addresses on loopback")
class RefusalsIT {

  private static final String ADDRESS = "127.0.0.2";
  private static final String CATALOGUE_STREAM = "/catalogue/v1/watch";
  private static final byte[] LARGE_PUT =
      JsonClient.key("/large").put("value", "AAAA".repeat(100_000)).encode().getBytes(UTF_8);

  private static ServerProcess member;
  private static int consulPort;

  @BeforeAll
  static void start(@TempDir Path temp) {
    consulPort = Tools.freePort();
    member =
        Stores.start(
            temp,
            "lmdb",
            64,
            "--unsafe-no-fsync",
            "--max-connections=1200",
            "--listen-consul=127.0.0.1:" + consulPort);
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  @ParameterizedTest
  @CsvSource({
    "connections, connections",
    "calls, calls",
    "watchers, watchers",
    "waiting_queries, waiting_queries",
    "catalogue_streams, connections",
    "replies, replies",
    "http_memory, gateway_requests"
  })
  void theRefusalEndsWithItsCause(String reason, String account) throws Exception {
    String refusals = "mooring_refusals_total{reason=\"" + reason + "\"}";
    String usedBytes = "mooring_memory_used_bytes{account=\"" + account + "\"}";
    try (Host neighbour = host()) {
      RawClient steady = neighbour.client();
      Stores.awaitWrites(steady);
      double before = metric(refusals);
      try (Host offending = host()) {
        cause(reason, offending);
        Stores.await().until(() -> metric(refusals) > before);
      }

      Stores.await()
          .until(() -> Calls.put(steady, "/steady", "").ok() && metric(usedBytes) < 256 << 10);

      for (int round = 0; round < 3; round++) {
        assertServed(neighbour);
      }
    }
  }

  private static void cause(String reason, Host host) throws IOException, InterruptedException {
    switch (reason) {
      case "connections" -> Offender.LEAKS_CONNECTIONS.offend(List.of(host), consulPort);
      case "watchers" -> Offender.LEAKS_WATCHERS.offend(List.of(host), consulPort);
      case "waiting_queries" -> Offender.LEAKS_BLOCKING_QUERIES.offend(List.of(host), consulPort);
      case "replies" -> Offender.READS_LARGE_RANGES.offend(List.of(host), consulPort);
      case "calls" -> {
        RawHttp2 connection = host.http2();
        for (int i = 0; i < 6_000; i++) {
          connection.open("Watch/Watch");
        }
        connection.send();
      }
      case "catalogue_streams" -> {
        while (Host.status(host.get(member.clientPort(), CATALOGUE_STREAM)).equals("200")) {
          // Each stays open.
        }
      }
      case "http_memory" -> {
        try {
          for (int i = 0; i < 50; i++) {
            sendLargePut(host, LARGE_PUT.length - 1);
          }
        } catch (SocketException refused) {
          // The caller checks the reason.
        }
      }
      default -> throw new IllegalArgumentException(reason);
    }
  }

  private static void assertServed(Host host) throws IOException {
    RawClient client = host.client();
    assertThat(Host.status(sendLargePut(host, LARGE_PUT.length))).isEqualTo("200");
    assertThat(Calls.get(client, "/large")).hasSize(300_000);
    assertThat(new Watchers(client).create(100)).isEqualTo(100);
    assertThat(host.canWait(consulPort, Offender.NAMESPACE)).isTrue();
    assertThat(Host.status(host.get(member.clientPort(), CATALOGUE_STREAM))).isEqualTo("200");
  }

  /** Sends so many bytes of the body to the gateway. */
  private static Socket sendLargePut(Host host, int bytes) throws IOException {
    Socket socket = host.socket(member.clientPort());
    String head =
        "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + LARGE_PUT.length;
    socket.getOutputStream().write((head + "\r\n\r\n").getBytes(UTF_8));
    socket.getOutputStream().write(LARGE_PUT, 0, bytes);
    return socket;
  }

  private static Host host() {
    return new Host(ADDRESS, member.clientPort(), null);
  }

  private static double metric(String series) {
    return MetricsPage.of(member.clientPort()).value(series);
  }
}

package io.mooring.it.registry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.it.ServerProcess;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real process with 256 MiB and eight client loops gets the most expensive requests of each door,
 * many at once. It exits at an OutOfMemoryError. After each test it must serve, and hold nothing.
 */
@Tag("gate")
class RegistryAbuseIT {

  private static final int LOOPS = 8;
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final int INSTANCES = 1_000;
  private static final int VALUES = 16;
  private static final Duration PATIENCE = Duration.ofSeconds(120);
  private static final String EUREKA_LIST = "/eureka/apps";

  /** On a slow machine a deadline may pass: that is 500 for Consul, and 504 for the catalogue. */
  private static final List<Integer> LIST_OR_OVERLOAD = List.of(200, 429, 500, 503, 504);

  private enum Door {
    CLIENT,
    EUREKA,
    CONSUL
  }

  /** A route that takes a body, and the largest one that it takes. */
  private record Upload(Door door, String line, int maxBytes) {}

  private record Download(Door door, String path, String accept) {
    Download(Door door, String path) {
      this(door, path, "application/json");
    }
  }

  private static final List<Upload> UPLOADS =
      List.of(
          new Upload(Door.EUREKA, "POST /eureka/peerreplication/batch", 4 * MIB),
          new Upload(Door.EUREKA, "POST /eureka/apps/PAY", 128 * KIB),
          new Upload(Door.CONSUL, "PUT /v1/agent/service/register", ConsulLimits.DEFINITION_BYTES),
          new Upload(Door.CONSUL, "PUT /v1/agent/check/register", ConsulLimits.DEFINITION_BYTES),
          new Upload(Door.CONSUL, "PUT /v1/agent/check/update/any", ConsulLimits.DEFINITION_BYTES),
          new Upload(Door.CONSUL, "PUT /v1/catalog/register", ConsulLimits.DEFINITION_BYTES),
          new Upload(Door.CONSUL, "PUT /v1/catalog/deregister", ConsulLimits.DEFINITION_BYTES),
          new Upload(Door.CONSUL, "PUT /v1/session/create", ConsulLimits.SESSION_BYTES),
          new Upload(Door.CONSUL, "PUT /v1/txn", ConsulLimits.TXN_BYTES),
          new Upload(Door.CONSUL, "PUT /v1/kv/upload", ConsulLimits.VALUE_BYTES),
          new Upload(Door.CLIENT, "POST /catalogue/v1/register", 8 * KIB),
          new Upload(Door.CLIENT, "POST /catalogue/v1/renew", 8 * KIB),
          new Upload(Door.CLIENT, "POST /catalogue/v1/deregister", 8 * KIB),
          new Upload(Door.CLIENT, "POST /catalogue/v1/drain", 8 * KIB),
          new Upload(Door.CLIENT, "POST /catalogue/v1/undrain", 8 * KIB),
          new Upload(Door.CLIENT, "POST /catalogue/v1/weight", 8 * KIB),
          // All routes of the console read their body alike.
          new Upload(Door.CLIENT, "POST /console/api/keys/tree", 4 * MIB));

  /**
   * Each has a reply of several MiB, more than the sockets take. A reader's number replaces {@code
   * %d}, so that readers share nothing.
   */
  private static final List<Download> DOWNLOADS =
      List.of(
          new Download(Door.EUREKA, EUREKA_LIST),
          new Download(Door.EUREKA, EUREKA_LIST, "application/xml"),
          new Download(Door.EUREKA, "/eureka/apps/delta"),
          new Download(Door.EUREKA, "/eureka/apps/PAY"),
          new Download(Door.EUREKA, "/eureka/vips/pay"),
          new Download(Door.CONSUL, "/v1/health/service/pay"),
          new Download(Door.CONSUL, "/v1/catalog/service/pay?near=%s"),
          new Download(Door.CONSUL, "/v1/kv/values/?recurse"),
          new Download(Door.CLIENT, "/catalogue/v1/instances?limit=1000"),
          new Download(Door.CLIENT, "/catalogue/v1/changes?limit=1000"),
          new Download(Door.CLIENT, "/catalogue/v1/watch?revision=1"),
          new Download(Door.CLIENT, "/catalogue/v1/prometheus"));

  private static final Map<Door, Integer> PORTS = new EnumMap<>(Door.class);
  private static ServerProcess member;
  private static ExecutorService threads;

  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

  @BeforeAll
  static void start(@TempDir Path directory) {
    for (Door door : Door.values()) {
      PORTS.put(door, Tools.freePort());
    }
    String clientUrl = ServerProcess.url(PORTS.get(Door.CLIENT));
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(
        command.indexOf("-jar"), List.of("-Xmx256m", "-XX:ActiveProcessorCount=" + LOOPS));
    command.addAll(
        List.of(
            "--data-dir=" + directory.resolve("member"),
            "--unsafe-no-fsync",
            "--listen-client-urls=" + clientUrl,
            "--advertise-client-urls=" + clientUrl,
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort()),
            "--listen-eureka=127.0.0.1:" + PORTS.get(Door.EUREKA),
            "--listen-consul=127.0.0.1:" + PORTS.get(Door.CONSUL)));
    member =
        ServerProcess.run(command, Map.of(), PORTS.get(Door.CLIENT))
            .whenReady("ready to serve client requests");
    threads = Executors.newCachedThreadPool();
    fill();
  }

  private static void fill() {
    for (int first = 0; first < INSTANCES; first += 100) {
      JsonArray puts = new JsonArray();
      for (int i = first; i < first + 100; i++) {
        JsonObject put =
            JsonClient.key("/services/pay/i" + i).put("value", JsonClient.base64(instance(i)));
        puts.add(JsonObject.of("request_put", put));
      }
      client(Door.CLIENT).rpc("kv/txn", JsonObject.of("success", puts));
    }
    for (int i = 0; i < VALUES; i++) {
      assertThat(client(Door.CONSUL).send("PUT /v1/kv/values/" + i, "v".repeat(400 * KIB)).body())
          .contains("true");
    }
  }

  private static String instance(int number) {
    return JsonObject.of("id", "i" + number, "name", "pay")
        .put("endpoints", JsonArray.of("http://10.0.0.1:" + (1 + number)))
        .put("metadata", JsonObject.of("padding", "m".repeat(6 * KIB)))
        .encode();
  }

  @AfterAll
  static void stop() {
    threads.shutdownNow();
    member.close();
  }

  @AfterEach
  void theMemberServesAndHoldsNothing() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    assertThat(member.isAlive()).as(endOfLog()).isTrue();
    await()
        .atMost(PATIENCE)
        .until(() -> metric("mooring_http_memory_bytes{use=\"requests\"}") == 0);
    assertThat(client(Door.EUREKA).get(EUREKA_LIST).statusCode()).isEqualTo(200);
    assertThat(member.output()).doesNotContain("OutOf", "StackOverflow", "\"level\":\"error\"");
  }

  private static double metric(String series) {
    String page = client(Door.CLIENT).get("/metrics").body();
    return page.lines()
        .filter(line -> line.startsWith(series))
        .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
        .sum();
  }

  private static String endOfLog() {
    String log = member.output();
    return log.substring(Math.max(0, log.length() - 500));
  }

  private static JsonClient client(Door door) {
    return new JsonClient(PORTS.get(door)).withTimeout(PATIENCE);
  }

  /** Connects with a small buffer, so that the member keeps what the test does not read. */
  private Socket send(Door door, byte[]... parts) {
    try {
      Socket socket = new Socket();
      sockets.add(socket);
      socket.setReceiveBufferSize(4 * KIB);
      socket.setSoTimeout((int) PATIENCE.toMillis());
      socket.connect(new InetSocketAddress("127.0.0.1", PORTS.get(door)));
      for (byte[] part : parts) {
        socket.getOutputStream().write(part);
      }
      return socket;
    } catch (IOException e) {
      throw new UncheckedIOException(endOfLog(), e);
    }
  }

  private static byte[] head(String line, String... headers) {
    return (line + " HTTP/1.1\r\nHost: localhost\r\n" + String.join("\r\n", headers) + "\r\n\r\n")
        .getBytes(UTF_8);
  }

  private static byte[] uploadHead(String line, String type, int length) {
    return head(line, "Content-Type: " + type, "Content-Length: " + length);
  }

  /** Reads no more of a response than its status code. */
  private static int status(Socket socket) {
    try {
      String start = new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), UTF_8);
      assertThat(start).as(RegistryAbuseIT::endOfLog).startsWith("HTTP/1.1 ");
      return Integer.parseInt(start.substring("HTTP/1.1 ".length()));
    } catch (IOException e) {
      throw new UncheckedIOException(endOfLog(), e);
    }
  }

  private static <T> List<T> atOnce(int count, IntFunction<T> request) {
    List<CompletableFuture<T>> all =
        IntStream.range(0, count)
            .mapToObj(i -> CompletableFuture.supplyAsync(() -> request.apply(i), threads))
            .toList();
    return all.stream().map(CompletableFuture::join).toList();
  }

  /** Returns a text of at most so many bytes, in which a part is repeated as often as fits. */
  private static byte[] filled(int maxBytes, String start, String repeated, String end) {
    int count = (maxBytes - start.length() - end.length()) / repeated.length();
    return (start + repeated.repeat(count) + end).getBytes(UTF_8);
  }

  private List<Integer> upload(Door door, String line, String type, byte[] body) {
    byte[] head = uploadHead(line, type, body.length);
    return atOnce(LOOPS, i -> status(send(door, head, body)));
  }

  @Test
  @Covers("G7")
  void bodiesThatGrowWhenTheyAreParsed() {
    for (Upload route : UPLOADS) {
      List<byte[]> bodies =
          List.of(
              filled(route.maxBytes, "{\"a\":[", "{},", "{}]}"),
              filled(route.maxBytes, "{\"a\":\"", "x", "\"}"),
              ("{\"a\":".repeat(600) + "1" + "}".repeat(600)).getBytes(UTF_8));
      for (byte[] body : bodies) {
        assertThat(upload(route.door, route.line, "application/json", body))
            .as(route.line)
            .isSubsetOf(200, 400, 404, 413, 429, 503);
      }
    }
    byte[] xml = filled(128 * KIB, "<instance>", "<a/>", "</instance>");
    assertThat(upload(Door.EUREKA, "POST /eureka/apps/PAY", "application/xml", xml))
        .isSubsetOf(400, 413, 503);
    byte[] yaml = filled(3 * MIB, "{\"format\":\"yaml\",\"text\":\"a: [", "[],", "[]]\"}");
    assertThat(upload(Door.CLIENT, "POST /console/api/documents/check", "application/json", yaml))
        .isSubsetOf(400, 429, 503);
  }

  @Test
  void bodiesThatNeverEnd() {
    for (Upload route : UPLOADS) {
      byte[] head = uploadHead(route.line, "application/json", route.maxBytes);
      byte[] allButOne = new byte[route.maxBytes - 1];
      atOnce(4 * LOOPS, i -> send(route.door, head, allButOne));
    }
    assertThat(client(Door.CONSUL).get("/v1/status/leader").statusCode()).isEqualTo(200);
  }

  @Test
  @Covers({"G5", "G7"})
  void readersThatDoNotReadYieldToOneThatDoes() {
    int change = 0;
    for (Download list : DOWNLOADS) {
      for (int round = 0; round < 2; round++) {
        // After a change the readers share no encoding with those before.
        client(Door.CLIENT).put("/services/pay/i0", instance(INSTANCES + change++), 0);
        IntFunction<byte[]> request =
            i -> head("GET " + list.path.formatted(i), "Accept: " + list.accept);
        assertThat(atOnce(LOOPS, i -> status(send(list.door, request.apply(i)))))
            .as(list.path)
            .isSubsetOf(LIST_OR_OVERLOAD);
      }
    }
    byte[] export = head("GET /v1/kv/values/?recurse", "Accept: */*");
    assertThat(atOnce(6 * LOOPS, i -> status(send(Door.CONSUL, export))))
        .isSubsetOf(LIST_OR_OVERLOAD);
    client(Door.CLIENT).put("/services/pay/i0", instance(0), 0);
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> client(Door.EUREKA).get(EUREKA_LIST).statusCode() == 200);
  }

  @Test
  void queriesThatFillACacheWithTheirKeys() {
    client(Door.CLIENT).put("/services/small/a", instance(0).replace("pay", "small"), 0);
    String padding = "p".repeat(12 * KIB);
    atOnce(
        LOOPS,
        loop -> {
          JsonClient consul = client(Door.CONSUL);
          for (int i = 0; i < 150; i++) {
            String path = "/v1/health/service/small?tag=%s-%s-%s".formatted(padding, loop, i);
            assertThat(consul.get(path).statusCode()).isIn(200, 429);
          }
          return loop;
        });
    assertThat(metric("mooring_http_memory_bytes{use=\"cache\"}"))
        .as("the keys count, and have filled it")
        .isBetween(24.0 * MIB, 32.0 * MIB);
  }

  @Test
  void requestsThatArePipelinedWithoutReadingAReply() {
    // The refusal is small and needs no other thread, so no budget and no queue stops it.
    String request = new String(head("PATCH /v1/kv/key", "Accept: */*"), UTF_8);
    byte[] thousand = request.repeat(1_000).getBytes(UTF_8);
    Socket socket = send(Door.CONSUL);
    threads.execute(() -> {
      try {
        while (true) {
          socket.getOutputStream().write(thousand);
        }
      } catch (IOException closed) {
        // The test closes the socket at its end.
      }
    });
    String series = "mooring_dialect_requests_total{code=\"405\",dialect=\"consul\"}";
    AtomicLong answered = new AtomicLong();
    await("the member stops reading when the socket is full")
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> {
          long now = (long) metric(series);
          return answered.getAndSet(now) == now && now > 0;
        });
    assertThat(answered).as("replies that fit the buffers of a socket").hasValueLessThan(200_000);
  }
}

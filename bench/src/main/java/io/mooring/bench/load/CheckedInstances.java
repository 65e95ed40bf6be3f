package io.mooring.bench.load;

import static io.mooring.bench.load.HttpCalls.await;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.target.LocalServers;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Instances with an HTTP check each, and the servers of this process that answer those. Most share
 * one server. A mortal one has a server and a service of its own, so that it can die alone.
 */
public final class CheckedInstances implements AutoCloseable {

  public static final int INTERVAL_SECONDS = 10;

  private static final String HOST = "127.0.0.1";
  private static final int LANES = 32;
  private static final int PER_SERVICE = 100;
  private static final int PATIENCE_SECONDS = 120;
  private static final long POLL_NS = 5_000_000;
  private static final int DNS_ANSWER_COUNT_AT = 6;

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final HttpClient http = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(LANES));
  private final LongAdder probes = new LongAdder();
  private final Endpoint member;
  private final InetSocketAddress dns;
  private int mortals;

  /** Registers at one member, and looks names up at a DNS server. */
  public CheckedInstances(Endpoint member, InetSocketAddress dns) {
    this.member = member;
    this.dns = dns;
  }

  /** Returns how many probes have arrived. */
  public long probes() {
    return probes.sum();
  }

  private HttpServer listen() throws IOException {
    return await(
        vertx
            .createHttpServer()
            .requestHandler(
                request -> {
                  probes.increment();
                  request.response().end("{\"status\":\"UP\"}");
                })
            .listen(LocalServers.freeDnsAddress().getPort(), HOST));
  }

  /** Registers instances that stay healthy. */
  public void register(int count) throws IOException {
    int port = listen().actualPort();
    for (int first = 0; first < count; first += LANES) {
      await(
          Future.all(
              IntStream.range(first, Math.min(count, first + LANES))
                  .mapToObj(i -> register("service-" + i / PER_SERVICE, i, port))
                  .toList()));
    }
  }

  private Future<?> register(String service, int number, int port) {
    String url = "http://" + HOST + ":" + port;
    JsonObject check =
        JsonObject.of("url", url + "/health/" + number, "interval", INTERVAL_SECONDS + "s");
    JsonObject body =
        JsonObject.of(
            "service",
            service,
            "id",
            "i" + number,
            "endpoints",
            JsonArray.of(url),
            "checks",
            JsonArray.of(check));
    return http.request(HttpMethod.POST, member.port(), member.host(), "/catalogue/v1/register")
        .compose(
            request ->
                request
                    .putHeader("Content-Type", "application/json")
                    .send(body.toBuffer())
                    .compose(
                        response ->
                            response
                                .body()
                                .compose(
                                    text ->
                                        response.statusCode() == 200
                                            ? Future.succeededFuture()
                                            : Future.failedFuture(text.toString()))));
  }

  /**
   * Lets instances die at the worst moment, right after a probe, and returns the longest time until
   * one has left DNS, in microseconds.
   */
  public long kill(int count) throws IOException {
    Map<String, Long> diedNs = new ConcurrentHashMap<>();
    for (int i = 0; i < count; i++) {
      String service = "mortal-" + mortals++;
      HttpServer server = vertx.createHttpServer();
      AtomicInteger left = new AtomicInteger(2); // the first probe is ahead of the schedule
      server.requestHandler(
          request ->
              request
                  .response()
                  .end()
                  .onComplete(
                      sent -> {
                        if (left.decrementAndGet() == 0) {
                          diedNs.put(service, System.nanoTime());
                          server.close();
                        }
                      }));
      await(
          server
              .listen(LocalServers.freeDnsAddress().getPort(), HOST)
              .compose(open -> register(service, 0, open.actualPort())));
    }
    long startNs = System.nanoTime();
    long longestNs = 0;
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(PATIENCE_SECONDS * 1_000);
      socket.connect(dns);
      for (int gone = 0; gone < count; LockSupport.parkNanos(POLL_NS)) {
        for (String service : List.copyOf(diedNs.keySet())) {
          if (!isInDns(socket, service)) {
            longestNs =
                Math.max(
                    longestNs, System.nanoTime() - Objects.requireNonNull(diedNs.remove(service)));
            gone++;
          }
        }
        if (System.nanoTime() - startNs > TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
          throw new IOException("a dead instance is in DNS after " + PATIENCE_SECONDS + " s");
        }
      }
    }
    return longestNs / 1_000;
  }

  private static boolean isInDns(DatagramSocket socket, String service) throws IOException {
    ByteBuffer message = ByteBuffer.allocate(512).putInt(0).putShort((short) 1).put(new byte[6]);
    for (String label : List.of(service, "service", "mooring", "")) {
      message.put((byte) label.length()).put(label.getBytes(US_ASCII));
    }
    message.putShort((short) 1).putShort((short) 1); // A, in the internet
    socket.send(new DatagramPacket(message.array(), message.position()));
    socket.receive(new DatagramPacket(message.array(), message.capacity()));
    return message.getShort(DNS_ANSWER_COUNT_AT) > 0;
  }

  @Override
  public void close() throws IOException {
    await(vertx.close());
  }
}

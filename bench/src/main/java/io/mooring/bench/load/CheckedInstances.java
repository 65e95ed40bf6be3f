package io.mooring.bench.load;

import static io.mooring.bench.load.HttpCalls.await;

import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.Waits;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Instances with one HTTP health check each, and the in-process servers that respond to those
 * checks. Healthy instances share one server. Each instance that the benchmark will make unhealthy
 * has its own server and service, so that it can fail independently.
 */
public final class CheckedInstances implements AutoCloseable {

  public static final int INTERVAL_SECONDS = 10;

  private static final String HOST = "127.0.0.1";
  private static final int CONCURRENCY = 32;
  private static final int INSTANCES_PER_SERVICE = 100;
  private static final int TIMEOUT_SECONDS = 120;
  private static final int POLL_MS = 5;

  private final HttpCalls calls = new HttpCalls(CONCURRENCY);
  private final LongAdder probes = new LongAdder();
  private final Endpoint member;
  private final InetSocketAddress dns;
  private int failingCount;

  /** Instances will register through {@code member}, and be looked up through {@code dns}. */
  public CheckedInstances(Endpoint member, InetSocketAddress dns) {
    this.member = member;
    this.dns = dns;
  }

  /** Returns how many probes have arrived. */
  public long probeCount() {
    return probes.sum();
  }

  /** Registers instances that stay healthy. */
  public void register(int count) throws IOException {
    HttpServer server = calls.newServer();
    server.requestHandler(request -> {
      probes.increment();
      request.response().end("{\"status\":\"UP\"}");
    });
    int port = listen(server);
    calls.forAll(
        CONCURRENCY, count, i -> register("service-" + i / INSTANCES_PER_SERVICE, i, port));
  }

  private static int listen(HttpServer server) throws IOException {
    return await(server.listen(LocalServers.freeDnsAddress().getPort(), HOST)).actualPort();
  }

  private Future<?> register(String service, int number, int port) {
    String url = "http://" + HOST + ":" + port;
    JsonObject check =
        JsonObject.of("url", url + "/health/" + number, "interval", INTERVAL_SECONDS + "s");
    JsonObject body =
        JsonObject.of("service", service, "id", "i" + number, "endpoints", JsonArray.of(url))
            .put("checks", JsonArray.of(check));
    return calls.sendExpectingSuccess(
        new HttpCall(HttpMethod.POST, member.port(), "/catalogue/v1/register", body.encode()));
  }

  /**
   * Registers instances that fail at the worst time, right after a probe. Returns the longest time
   * that any of them took to disappear from DNS, in microseconds.
   */
  public long measureFailureDetection(int count) throws IOException {
    Map<String, Long> diedNs = new ConcurrentHashMap<>();
    for (int i = 0; i < count; i++) {
      String service = "mortal-" + failingCount++;
      HttpServer server = calls.newServer();
      AtomicInteger remainingProbes =
          new AtomicInteger(2); // the first probe comes ahead of schedule
      server.requestHandler(request ->
          request
              .response()
              .end()
              .onComplete(sent -> {
                if (remainingProbes.decrementAndGet() == 0) {
                  diedNs.put(service, System.nanoTime());
                  server.close();
                }
              }));
      await(register(service, 0, listen(server)));
    }
    Map<String, Long> tookNs = new HashMap<>();
    try (DnsLoad dnsClient = new DnsLoad(dns, new Instances(count))) {
      Waits.Condition allGone =
          () -> {
            for (Map.Entry<String, Long> death : diedNs.entrySet()) {
              if (!tookNs.containsKey(death.getKey()) && dnsClient.hasNoAddresses(death.getKey())) {
                tookNs.put(death.getKey(), System.nanoTime() - death.getValue());
              }
            }
            return tookNs.size() == count;
          };
      Waits.until(allGone, POLL_MS, TIMEOUT_SECONDS, "a failed instance is still in DNS");
    }
    return Collections.max(tookNs.values()) / 1_000;
  }

  @Override
  public void close() throws IOException {
    calls.close();
  }
}

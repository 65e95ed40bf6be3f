package io.mooring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member rejects the first attempt of every put. */
@Tag("gate")
class OverloadedMemberTest {

  private static final int PUTS = 1_000;

  private final Vertx vertx = Vertx.vertx();
  private final Map<Buffer, Long> rejectedNs = new ConcurrentHashMap<>();
  private final AtomicInteger delayedRetries = new AtomicInteger();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void mostRetriesWaitButEveryPutSucceeds() throws Exception {
    int port =
        vertx
            .createHttpServer()
            .requestHandler(request -> request.body().onSuccess(body -> respond(request, body)))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    try (MooringClient client =
        MooringClient.builder()
            .endpoints("http://127.0.0.1:" + port)
            .timeout(Duration.ofMinutes(1))
            .build()) {
      CompletableFuture.allOf(
              IntStream.range(0, PUTS)
                  .mapToObj(i -> client.put("key-" + i, "value"))
                  .toArray(CompletableFuture[]::new))
          .get(1, TimeUnit.MINUTES);
    }
    assertThat(delayedRetries.get()).isGreaterThan(PUTS / 2);
  }

  private void respond(HttpServerRequest request, Buffer body) {
    HttpServerResponse response = request.response().putHeader("content-type", "application/grpc");
    if (request.path().endsWith("/Put")) {
      Long firstNs = rejectedNs.putIfAbsent(body, System.nanoTime());
      if (firstNs == null) {
        EtcdError error = EtcdError.TOO_MANY_REQUESTS;
        response.putHeader("grpc-status", String.valueOf(error.code().number()));
        var _ = response.putHeader("grpc-message", error.text()).end();
        return;
      }
      if (System.nanoTime() - firstNs >= TimeUnit.SECONDS.toNanos(1)) {
        delayedRetries.incrementAndGet();
      }
    }
    var _ = response.putTrailer("grpc-status", "0").end(Buffer.buffer(new byte[5]));
  }
}

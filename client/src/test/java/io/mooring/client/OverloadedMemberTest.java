package io.mooring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.EtcdError;
import io.mooring.api.util.DirectConnection;
import io.netty.handler.codec.http2.Http2Error;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpServerOptions;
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

  @Test
  void aRefusedWriteIsRetriedIfTheMemberItselfRefusedIt() {
    Http2Settings ofMember = new Http2Settings().set(DirectConnection.SETTING, 1);
    try (MooringClient client = MooringClient.connect(startRefusingServer(ofMember))) {
      client.blocking().put("key", "value");
    }
  }

  @Test
  void aWriteThatAProxyRefusesMayHaveBeenApplied() {
    try (MooringClient client = MooringClient.connect(startRefusingServer(new Http2Settings()))) {
      assertThatThrownBy(() -> client.blocking().put("key", "value"))
          .isInstanceOfSatisfying(
              MooringException.class,
              e -> assertThat(e.reason()).isEqualTo(MooringException.Reason.OUTCOME_UNKNOWN));
    }
  }

  /** Returns the endpoint of a server that resets the first put with REFUSED_STREAM. */
  private String startRefusingServer(Http2Settings settings) {
    AtomicInteger puts = new AtomicInteger();
    return "127.0.0.1:"
        + vertx
            .createHttpServer(new HttpServerOptions().setInitialSettings(settings))
            .requestHandler(request ->
                request
                    .body()
                    .onSuccess(body -> {
                      if (request.path().endsWith("/Put") && puts.incrementAndGet() == 1) {
                        var _ = request.response().reset(Http2Error.REFUSED_STREAM.code());
                      } else {
                        succeed(request.response().putHeader("content-type", "application/grpc"));
                      }
                    }))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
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
    succeed(response);
  }

  private static void succeed(HttpServerResponse response) {
    var _ = response.putTrailer("grpc-status", "0").end(Buffer.buffer(new byte[5]));
  }
}

package io.mooring.bench.load;

import io.mooring.loadclient.ConcurrentSteps;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.Waits;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.io.IOException;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/** An HTTP/1.1 client for servers on loopback, which runs on one event loop. */
public final class HttpCalls implements AutoCloseable {

  private static final int TIMEOUT_SECONDS = 300;
  private static final int CALL_TIMEOUT_MS = 120_000;

  /**
   * A response.
   *
   * @param index the {@code X-Consul-Index} header; may be empty
   */
  public record Reply(int status, String index, Buffer body) {}

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final Context context = vertx.getOrCreateContext();
  private final HttpClient http;

  /** Creates a client that opens at most {@code connections} connections to each port. */
  public HttpCalls(int connections) {
    // A broken connection fails its request; without a handler Vert.x would also log it.
    http =
        vertx
            .httpClientBuilder()
            .with(new PoolOptions().setHttp1MaxSize(connections))
            .withConnectHandler(connection -> connection.exceptionHandler(broken -> {}))
            .build();
  }

  /** Sends a request to a loopback port. */
  public Future<Reply> send(HttpCall call) {
    RequestOptions options =
        new RequestOptions()
            .setMethod(call.method())
            .setHost("127.0.0.1")
            .setPort(call.port())
            .setURI(call.path())
            .setIdleTimeout(CALL_TIMEOUT_MS)
            .putHeader("Accept", "application/json")
            .putHeader("Content-Type", "application/json");
    return http.request(options)
        .compose(request -> request.send(call.json()).compose(HttpCalls::read));
  }

  private static Future<Reply> read(HttpClientResponse response) {
    String index = Objects.requireNonNullElse(response.getHeader("X-Consul-Index"), "");
    return response.body().map(body -> new Reply(response.statusCode(), index, body));
  }

  /** Like {@link #send}, but fails unless the status is 2xx. */
  public Future<Reply> sendExpectingSuccess(HttpCall call) {
    return send(call)
        .compose(reply ->
            reply.status / 100 == 2
                ? Future.succeededFuture(reply)
                : Future.failedFuture(call.path() + ": HTTP " + reply.status + " " + reply.body));
  }

  /** Starts work on the event loop. */
  public <T> Future<T> start(Supplier<Future<T>> work) {
    Promise<T> result = Promise.promise();
    context.runOnContext(
        any -> Future.succeededFuture(work).compose(Supplier::get).onComplete(result));
    return result.future();
  }

  /** Runs work on the event loop, and waits for it. */
  public <T> T run(Supplier<Future<T>> work) throws IOException {
    return await(start(work));
  }

  /** Blocks until a future completes. Must not be called on the event loop. */
  public static <T> T await(Future<T> future) throws IOException {
    return Waits.await(future.toCompletionStage().toCompletableFuture(), TIMEOUT_SECONDS);
  }

  /** Returns a future that completes on the event loop after a delay. */
  public Future<Void> delay(long ms) {
    return vertx.timer(ms);
  }

  /**
   * Runs numbered steps concurrently in {@link ConcurrentSteps}. Must be called on the event loop.
   */
  public Future<Void> repeat(int lanes, IntPredicate shouldContinue, IntFunction<Future<?>> step) {
    ConcurrentSteps steps =
        new ConcurrentSteps(shouldContinue, number -> step.apply(number).toCompletionStage());
    return Future.fromCompletionStage(steps.start(lanes, Runnable::run), context);
  }

  /** Runs a step for each number below {@code count}, and waits for all of them. */
  public void forAll(int lanes, int count, IntFunction<Future<?>> step) throws IOException {
    run(() -> repeat(lanes, number -> number < count, step));
  }

  @Override
  public void close() throws IOException {
    await(vertx.close());
  }
}

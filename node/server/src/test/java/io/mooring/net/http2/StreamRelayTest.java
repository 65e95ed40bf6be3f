package io.mooring.net.http2;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.RawHttp2;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Ordinary requests share an HTTP/2 connection with gRPC calls. */
class StreamRelayTest {
  private static final String PUT = "/etcdserverpb.KV/Put";

  private final Promise<Void> clientLeft = Promise.promise();
  private WireFixture wire;
  private HttpClient client;

  @BeforeEach
  void start() throws Exception {
    wire =
        new WireFixture(
            1,
            (routes, loop) ->
                routes.unary(
                    PUT,
                    PutRequest.parser(),
                    (context, put) ->
                        Future.succeededFuture(ReplyBuffer.of(PutResponse.getDefaultInstance()))),
            (router, loop) -> router.route().handler(context -> serve(context.request())));
    client = client(false);
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
  }

  private void serve(HttpServerRequest request) {
    switch (request.path()) {
      case "/echo" -> request.pipeTo(request.response());
      case "/endless" ->
          request.response().closeHandler(closed -> clientLeft.tryComplete()).write("first");
      default -> request.response().end(request.version().name());
    }
  }

  @Test
  void largeBodiesTravelBothWaysBesideCalls() throws Exception {
    byte[] body = new byte[2 << 20]; // all together exceed the window of the connection
    new SplittableRandom(1).nextBytes(body);
    byte[] emptyMessage = Http2Bytes.message(new byte[0]);
    List<Future<byte[]>> echoes = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      echoes.add(post("/echo", "text/plain", body));
      assertThat(await(post(PUT, "application/grpc", emptyMessage))).isEqualTo(emptyMessage);
    }
    for (Future<byte[]> echo : echoes) {
      assertThat(await(echo)).isEqualTo(body);
    }
  }

  @Test
  @Tag("gate")
  void openRequestsDoNotUseUpTheWindowOfTheConnection() throws Exception {
    Buffer tooLittleForAnUpdate = Buffer.buffer(new byte[30_000]);
    for (int i = 0; i < 700; i++) {
      await(
          client
              .request(HttpMethod.POST, "/endless")
              .compose(request ->
                  request
                      .exceptionHandler(closed -> {})
                      .setChunked(true)
                      .write(tooLittleForAnUpdate)));
    }
    assertThat(await(post("/echo", "text/plain", new byte[100]))).hasSize(100);
  }

  @Test
  void aCancelReachesTheHandler() throws Exception {
    client
        .request(HttpMethod.GET, "/endless")
        .onSuccess(request -> request.send().onSuccess(response -> request.reset()));

    await(clientLeft.future());
    assertThat(await(post("/", "text/plain", new byte[0]))).asString().isEqualTo("HTTP_2");
  }

  @Test
  void emptyDataFramesDoNotCloseTheConnection() throws Exception {
    try (RawHttp2 connection = new RawHttp2(wire.port())) {
      byte[] headers =
          Http2Bytes.fields(
              ":method", "POST", ":scheme", "http", ":path", "/echo", ":authority", "a");
      int id = connection.nextStream();
      connection.frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, id, headers);
      for (int i = 0; i < 10; i++) {
        connection.frame(Http2Bytes.DATA, 0, id, new byte[0]);
      }
      connection.frame(Http2Bytes.DATA, Http2Bytes.END_STREAM, id, new byte[] {42});
      connection.send();

      RawHttp2.Frame frame;
      do {
        frame = connection.read();
      } while (frame.type() != Http2Bytes.DATA && frame.type() != Http2Bytes.GOAWAY);
      assertThat(frame.payload()).containsExactly(42);
    }
  }

  @Test
  void theAnswerToHeadHasNoBody() throws Exception {
    Future<Buffer> body =
        client
            .request(HttpMethod.HEAD, "/")
            .compose(request -> request.send().compose(HttpClientResponse::body));

    assertThat(await(body).getBytes()).isEmpty();
    assertThat(await(post("/", "text/plain", new byte[0]))).asString().isEqualTo("HTTP_2");
  }

  @Test
  void anOfferToUpgradeIsIgnored() throws Exception {
    client = client(true);
    assertThat(await(post("/", "text/plain", new byte[0]))).asString().isEqualTo("HTTP_1_1");
  }

  private HttpClient client(boolean upgrade) {
    return wire.vertx()
        .createHttpClient(
            new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setHttp2ClearTextUpgrade(upgrade)
                .setDefaultHost("127.0.0.1")
                .setDefaultPort(wire.port()));
  }

  private Future<byte[]> post(String path, String type, byte[] body) {
    return client
        .request(HttpMethod.POST, path)
        .compose(request -> {
          Future<Buffer> reply = request.response().compose(HttpClientResponse::body);
          request.putHeader("content-type", type).end(Buffer.buffer(body));
          return reply.map(Buffer::getBytes);
        });
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
  }
}

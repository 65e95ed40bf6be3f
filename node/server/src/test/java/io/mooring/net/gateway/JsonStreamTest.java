package io.mooring.net.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.RequestHandler;
import io.mooring.testing.JsonClient;
import io.mooring.testing.JsonClient.Answer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.DataOutputStream;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Streams and large replies, with services that answer as each test needs it. */
class JsonStreamTest {

  private static final int LARGE_BYTES = 5_000_000;
  private static final int BLOB_BYTES = 100_000;
  private static final int BLOBS = 300;

  private final AtomicInteger halfClosed = new AtomicInteger();
  private final AtomicInteger blobsSent = new AtomicInteger();
  private final CountDownLatch watchClosed = new CountDownLatch(1);
  private WireFixture wire;

  @BeforeEach
  void start() throws Exception {
    wire =
        new WireFixture((routes, loop) ->
            routes
                .unary("/etcdserverpb.KV/Range", RangeRequest.parser(), this::range)
                .bidi("/etcdserverpb.Watch/Watch", WatchRequest.parser(), this::watch)
                .waitingUnary("/v3lockpb.Lock/Lock", LockRequest.parser(), this::lock)
                .serverStream(
                    "/etcdserverpb.Maintenance/Snapshot",
                    SnapshotRequest.parser(),
                    (context, request, replies) -> sendBlobs(replies)));
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
  }

  private Future<ReplyBuffer> range(CallContext context, RangeRequest request) {
    KeyValue large =
        KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[LARGE_BYTES])).build();
    return Future.succeededFuture(
        ReplyBuffer.of(RangeResponse.newBuilder().addKvs(large).setCount(1).build()));
  }

  /** Answers each request with as many events as its revision; a cancel request with an error. */
  private RequestHandler<WatchRequest> watch(CallContext context, ReplyStream replies) {
    replies.onClose(watchClosed::countDown);
    return new RequestHandler<>() {
      @Override
      public void onRequest(WatchRequest request) {
        if (request.hasCancelRequest()) {
          replies.fail(EtcdError.LEASE_NOT_FOUND);
        } else {
          long id = request.getCreateRequest().getWatchId();
          WatchResponse.Builder reply = WatchResponse.newBuilder().setWatchId(id);
          for (long i = 0; i < request.getCreateRequest().getStartRevision(); i++) {
            reply.addEventsBuilder().getKvBuilder().setKey(ByteString.copyFromUtf8("k" + i));
          }
          replies.send(ReplyBuffer.of(reply.build()));
        }
      }

      @Override
      public void onHalfClose() {
        // A service does this when its replies pile up, which may happen at any time.
        replies.pauseRequests();
        replies.resumeRequests();
        halfClosed.incrementAndGet();
      }
    };
  }

  private void lock(CallContext context, LockRequest request, ReplyStream replies) {
    replies.send(ReplyBuffer.of(LockResponse.newBuilder().setKey(request.getName()).build()));
    replies.end();
  }

  private void sendBlobs(ReplyStream replies) {
    replies.onDrain(() -> sendBlobs(replies));
    while (!replies.isFull() && blobsSent.get() < BLOBS) {
      long left = BLOBS - blobsSent.incrementAndGet();
      replies.send(
          ReplyBuffer.of(
              SnapshotResponse.newBuilder()
                  .setRemainingBytes(left)
                  .setBlob(ByteString.copyFrom(new byte[BLOB_BYTES]))
                  .build()));
    }
    if (blobsSent.get() == BLOBS) {
      replies.end();
    }
  }

  private static String create(int id) {
    return "{\"create_request\":{\"watch_id\":" + id + "}}";
  }

  private RawExchange openWatch(String... headers) {
    String[] all = java.util.Arrays.copyOf(headers, headers.length + 1);
    all[headers.length] = "Transfer-Encoding: chunked";
    return new RawExchange(wire.port(), "/v3/watch", all);
  }

  @Test
  void repliesArriveWhileTheRequestGoesOn() throws Exception {
    try (RawExchange watch = openWatch()) {
      watch.sendChunk(create(1) + create(2));
      assertThat(watch.await("{\"result\":{\"watch_id\":\"2\"}}\n"))
          .startsWith("HTTP/1.1 200 ")
          .containsIgnoringCase("transfer-encoding: chunked\r\n")
          .containsIgnoringCase("grpc-metadata-content-type: application/grpc\r\n")
          .contains("{\"result\":{\"watch_id\":\"1\"}}\n");
      watch.sendChunk("{\"create_request\":");
      watch.sendChunk("{\"watch_id\":\"3\"}}");
      watch.await("{\"result\":{\"watch_id\":\"3\"}}\n");
      watch.send("0\r\n\r\n");
      Awaitility.await().until(() -> halfClosed.get() == 1);
      assertThat(watchClosed.getCount()).isEqualTo(1);
    }
    assertThat(watchClosed.await(20, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void aServiceMayPauseRequestsThatHaveEndedOnHttp2() throws Exception {
    Vertx vertx = Vertx.vertx();
    try {
      HttpClientOptions http2 =
          new HttpClientOptions()
              .setProtocolVersion(HttpVersion.HTTP_2)
              .setHttp2ClearTextUpgrade(false);
      HttpClientAgent client = vertx.createHttpClient(http2);
      client
          .request(HttpMethod.POST, wire.port(), "127.0.0.1", "/v3/watch")
          .compose(request -> request.send(create(1)))
          .await(20, TimeUnit.SECONDS)
          .exceptionHandler(closed -> {});
      Awaitility.await().until(() -> halfClosed.get() == 1);
      client.close().await(20, TimeUnit.SECONDS);
    } finally {
      vertx.close().await(20, TimeUnit.SECONDS);
    }
  }

  @Test
  void anErrorIsTheStatusOrTheLastLine() {
    String error =
        "{\"error\":{\"code\":5,\"message\":\"etcdserver: requested lease not found\"}}\n";
    try (RawExchange watch = openWatch()) {
      watch.sendChunk("{\"cancel_request\":{}}");
      assertThat(watch.await(error)).startsWith("HTTP/1.1 404 ");
    }
    try (RawExchange watch = openWatch()) {
      watch.sendChunk(create(1) + "{\"cancel_request\":{}}");
      assertThat(watch.await("\r\n0\r\n\r\n"))
          .startsWith("HTTP/1.1 200 ")
          .contains("{\"result\":{\"watch_id\":\"1\"}}\n", error);
    }
    wire.hasLeader(false);
    try (RawExchange watch = openWatch("Grpc-Metadata-hasleader: true")) {
      assertThat(watch.await("no leader\"}}\n")).startsWith("HTTP/1.1 503 ");
    }
  }

  @Test
  void aMalformedRequestEndsTheStream() {
    try (RawExchange watch = openWatch()) {
      watch.sendChunk(create(1) + "{\"create_request\":[]}" + create(2));
      assertThat(watch.await("\r\n0\r\n\r\n"))
          .contains(
              "{\"error\":{\"code\":3,\"message\":"
                  + "\"invalid request: /create_request must be an object\"}}\n")
          .doesNotContain("\"2\"");
    }
  }

  /** The service sees that the client does not read, and later goes on. Nothing is lost. */
  @Test
  @Tag("gate")
  void aSlowReaderSlowsTheServiceDown() throws Exception {
    HttpURLConnection connection =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + wire.port() + "/v3/maintenance/snapshot")
                .toURL()
                .openConnection();
    connection.setDoOutput(true);
    connection.getOutputStream().close();
    assertThat(connection.getResponseCode()).isEqualTo(200);
    Awaitility.await("the service waits for the client")
        .during(Duration.ofMillis(300))
        .until(() -> blobsSent.get() < BLOBS);
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8))) {
      for (int left = BLOBS - 1; left >= 0; left--) {
        JsonObject blob = new JsonObject(lines.readLine()).getJsonObject("result");
        assertThat(blob.getString("remaining_bytes", "0")).isEqualTo(String.valueOf(left));
        assertThat(blob.getBinary("blob")).hasSize(BLOB_BYTES);
      }
      assertThat(lines.readLine()).isNull();
    }
  }

  /** etcd3gw parses each chunk by itself. */
  @Test
  void eachMessageOfAWatchIsOneChunk() {
    int[] eventCounts = {20_000, 1, 200_000, 5_000, 2};
    try (RawExchange watch = openWatch()) {
      for (int count : eventCounts) {
        watch.sendChunk("{\"create_request\":{\"start_revision\":" + count + "}}");
      }
      watch.sendChunk("{\"cancel_request\":{}}");
      List<String> chunks = watch.readChunks();
      assertThat(chunks.size()).isEqualTo(eventCounts.length + 1);
      for (int i = 0; i < eventCounts.length; i++) {
        JsonObject result = new JsonObject(chunks.get(i)).getJsonObject("result");
        assertThat(result.getJsonArray("events").size()).isEqualTo(eventCounts[i]);
      }
      assertThat(chunks.get(eventCounts.length)).startsWith("{\"error\":");
    }
  }

  @Test
  void eachMessageOfASnapshotIsOneChunkAndTheConnectionStaysUsable() {
    try (RawExchange exchange =
        new RawExchange(wire.port(), "/v3/maintenance/snapshot", "Content-Length: 0")) {
      List<String> chunks = exchange.readChunks();
      assertThat(chunks.size()).isEqualTo(BLOBS);
      for (String chunk : chunks) {
        assertThat(new JsonObject(chunk).getJsonObject("result").getBinary("blob").length)
            .isEqualTo(BLOB_BYTES);
      }
      exchange.send("POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
      assertThat(new JsonObject(String.join("", exchange.readChunks())).getString("count"))
          .isEqualTo("1");
    }
  }

  @Test
  void aLargeReplyArrivesWhole() throws Exception {
    Answer answer = new JsonClient(wire.port()).post("/v3/kv/range", "{}");
    assertThat(answer.body().getString("count")).isEqualTo("1");
    assertThat(answer.body().getJsonArray("kvs").getJsonObject(0).getBinary("value"))
        .isEqualTo(new byte[LARGE_BYTES]);
  }

  @Test
  void aCallThatWaitsHasAPlainReply() throws Exception {
    Answer answer = new JsonClient(wire.port()).post("/v3/lock/lock", "{\"name\":\"YQ\"}");
    assertThat(answer.body()).isEqualTo(new JsonObject().put("key", "YQ=="));
    assertThat(answer.header("Content-Length")).isEqualTo("14");
  }

  @Test
  void anRpcThatIsNotServedIsUnimplemented() throws Exception {
    Answer answer = new JsonClient(wire.port()).post("/v3/kv/put", "{}");
    assertThat(answer.status()).isEqualTo(501);
    assertThat(answer.body())
        .isEqualTo(
            new JsonObject()
                .put("code", 12)
                .put("message", "mooring: KV/Put is not available yet"));
  }

  @Test
  void aWebSocketHasOneMessageForEachReply() throws Exception {
    TextMessages replies = new TextMessages();
    WebSocket socket = connect("/v3/watch", replies);
    socket.sendText("{\"create_request\":", false).get(20, TimeUnit.SECONDS);
    socket.sendText("{\"watch_id\":7}}", true).get(20, TimeUnit.SECONDS);
    assertThat(replies.next()).isEqualTo("{\"result\":{\"watch_id\":\"7\"}}");
    socket.sendText(create(8), true).get(20, TimeUnit.SECONDS);
    assertThat(replies.next()).isEqualTo("{\"result\":{\"watch_id\":\"8\"}}");
    socket.sendClose(WebSocket.NORMAL_CLOSURE, "").get(20, TimeUnit.SECONDS);
    assertThat(watchClosed.await(20, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void aWebSocketTakesLargeRepliesAndEndsWithAnError() throws Exception {
    TextMessages large = new TextMessages();
    connect("/v3/kv/range", large).sendText("{}", true).join();
    assertThat(new JsonObject(large.next()).getString("count")).isEqualTo("1");
    assertThat(large.next()).isEqualTo(TextMessages.CLOSED);
    TextMessages failed = new TextMessages();
    connect("/v3/watch", failed).sendText("{\"cancel_request\":{}}", true).join();
    assertThat(failed.next()).startsWith("{\"error\":{\"code\":5,").endsWith("}}");
    assertThat(failed.next()).isEqualTo(TextMessages.CLOSED);
  }

  @Test
  void anOversizedMessageClosesItsWebSocketAsTooBig() throws Exception {
    TextMessages replies = new TextMessages();
    String request = "{\"create_request\":{\"key\":\"" + "A".repeat(6 << 20) + "\"}}";
    var _ = connect("/v3/watch", replies).sendText(request, true);
    assertThat(replies.next()).contains("\"code\":8");
    assertThat(replies.next()).isEqualTo(TextMessages.TOO_BIG);
  }

  private WebSocket connect(String path, TextMessages replies) throws Exception {
    return HttpClient.newHttpClient()
        .newWebSocketBuilder()
        .buildAsync(URI.create("ws://127.0.0.1:" + wire.port() + path), replies)
        .get(20, TimeUnit.SECONDS);
  }

  @Test
  void aWebSocketFrameCountsBeforeItIsComplete() throws Exception {
    byte[] text = ("{" + " ".repeat(200_000) + create(7).substring(1)).getBytes(UTF_8);
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), wire.port())) {
      socket.setSoTimeout(20_000);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeBytes(
          "GET /v3/watch HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
              + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");
      Scanner in = new Scanner(socket.getInputStream(), ISO_8859_1);
      assertThat(in.nextLine()).contains("101");
      out.writeShort(0x81ff); // a whole text, with a mask and a length of 8 bytes
      out.writeLong(text.length);
      out.writeInt(0);
      out.write(text, 0, 150_000);
      Awaitility.await().until(() -> wire.gatewayMemory.usedBytes() > 150_000);
      out.write(text, 150_000, text.length - 150_000);
      assertThat(in.findWithinHorizon("watch_id\":\"7", 0)).isNotNull();
    }
  }
}

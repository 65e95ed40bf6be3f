package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.base.Check;
import io.mooring.net.gateway.RawExchange;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.RawHttp2;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import io.vertx.grpc.common.GrpcStatus;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Calls that require a leader, and arrive during an election, wait for its result. */
class LeaderGateTest {

  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final String WATCH = "/etcdserverpb.Watch/Watch";
  private static final String REQUIRE_LEADER = "Grpc-Metadata-hasleader: true";

  private final AtomicInteger served = new AtomicInteger();

  @SuppressWarnings("NullAway.Init") // set before each
  private WireFixture wire;

  @BeforeEach
  void start() throws Exception {
    wire =
        new WireFixture((routes, loop) ->
            routes
                .unary(
                    PUT,
                    PutRequest.parser(),
                    (context, put) -> {
                      served.incrementAndGet();
                      return Future.succeededFuture(
                          ReplyBuffer.of(PutResponse.getDefaultInstance()));
                    })
                .bidi(
                    WATCH,
                    WatchRequest.parser(),
                    (context, replies) -> {
                      served.incrementAndGet();
                      return request ->
                          replies.send(
                              ReplyBuffer.of(WatchResponse.newBuilder().setCreated(true).build()));
                    }));
    wire.beginElection();
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
  }

  @Test
  void grpcCallsAreServedOnceThereIsALeader() throws IOException {
    try (RawHttp2 client = new RawHttp2(wire.port())) {
      int watch = call(client, WATCH, 0);
      int put = call(client, PUT, Http2Bytes.END_STREAM);
      awaitStarted(PUT);
      assertThat(served).hasValue(0);

      wire.hasLeader(true);

      assertThat(client.readAnswer()).isEqualTo(watch);
      assertThat(client.readAnswer()).isEqualTo(put);
    }
  }

  @Test
  void aGatewayStreamIsServedOnceThereIsALeader() {
    try (RawExchange watch =
        new RawExchange(wire.port(), "/v3/watch", REQUIRE_LEADER, "Transfer-Encoding: chunked")) {
      watch.sendChunk("{}");
      watch.sendChunk("");
      awaitStarted(WATCH);

      wire.hasLeader(true);

      assertThat(watch.await("\"created\":true")).startsWith("HTTP/1.1 200 ");
    }
  }

  @Test
  void aCallIsRefusedAfterAnElectionTimeoutAndItsConnectionStaysUsable() {
    try (RawExchange watch =
        new RawExchange(wire.port(), "/v3/watch", REQUIRE_LEADER, "Transfer-Encoding: chunked")) {
      watch.sendChunk("{}");
      watch.sendChunk("");
      awaitStarted(WATCH);

      wire.hasLeader(false);

      assertThat(watch.await("etcdserver: no leader")).startsWith("HTTP/1.1 503 ");
      assertThat(served).hasValue(0);
      watch.send("POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
      watch.await("HTTP/1.1 200 ");
    }
  }

  @Test
  void aCallThatEndsWhileItWaitsIsNeverServed() throws IOException {
    try (RawHttp2 client = new RawHttp2(wire.port())) {
      client.cancel(call(client, WATCH, 0));
      int put = call(client, PUT, Http2Bytes.END_STREAM);
      MemberFixture.await(() -> stats(WATCH).handled(GrpcStatus.CANCELLED) == 1);

      wire.hasLeader(true);

      assertThat(client.readAnswer()).isEqualTo(put);
      assertThat(served).hasValue(1);
    }
  }

  private static int call(RawHttp2 client, String path, int flags) throws IOException {
    int stream = client.nextStream();
    byte[] headers = Http2Bytes.headers(path, "hasleader", "true");
    client.frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, stream, headers);
    client.frame(Http2Bytes.DATA, flags, stream, Http2Bytes.message(new byte[0]));
    client.send();
    return stream;
  }

  private void awaitStarted(String path) {
    MemberFixture.await(() -> stats(path).started.sum() == 1);
  }

  private MethodStats stats(String path) {
    return wire.stats().method(Check.present(EtcdApi.byPath(path), "the API has no such RPC"));
  }
}

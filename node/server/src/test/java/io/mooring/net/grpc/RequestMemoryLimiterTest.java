package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.net.gateway.RawExchange;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A request is decoded only if it fits, and counts for as long as its service has it. */
@Tag("gate")
class RequestMemoryLimiterTest {
  private static final String TXN = "/etcdserverpb.KV/Txn";
  private static final String PUT = "/etcdserverpb.KV/Put";

  private final CompletableFuture<Promise<ReplyBuffer>> heldPut = new CompletableFuture<>();
  private WireFixture wire;

  @BeforeEach
  void start() throws Exception {
    wire =
        new WireFixture((routes, loop) ->
            routes
                .unary(
                    TXN,
                    TxnRequest.parser(),
                    (context, txn) ->
                        Future.succeededFuture(ReplyBuffer.of(TxnResponse.getDefaultInstance())))
                .unary(
                    PUT,
                    PutRequest.parser(),
                    (context, put) -> {
                      Promise<ReplyBuffer> reply = loop.promise();
                      heldPut.complete(reply);
                      return reply.future();
                    })
                .bidi(
                    "/etcdserverpb.Watch/Watch",
                    WatchRequest.parser(),
                    (context, replies) ->
                        request ->
                            replies.send(ReplyBuffer.of(WatchResponse.getDefaultInstance()))));
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
  }

  /** Sends nested transactions, with so many operations on each level. */
  private void txn(int... operations) {
    TxnRequest txn = TxnRequest.getDefaultInstance();
    for (int count : operations) {
      txn =
          TxnRequest.newBuilder()
              .addAllSuccess(
                  Collections.nCopies(count, RequestOp.newBuilder().setRequestTxn(txn).build()))
              .build();
    }
    wire.call(TXN, txn, TxnResponse.getDefaultInstance());
  }

  @Test
  void whatCanNeverBeServedIsRefusedBeforeItsService() {
    assertThatThrownBy(() -> txn(400_000)).hasMessageContaining(EtcdError.TOO_MANY_OPS.text());
    assertThatThrownBy(() -> txn(25, 25, 25, 25))
        .hasMessageContaining("too large for this member's heap");
    txn(42, 42, 42);
    assertThat(wire.decodedMemory.usedBytes()).isZero();
  }

  @Test
  void aShortageSparesSmallRequestsAndEndsWithItsCause() {
    wire.decodedMemory.resize(wire.decodedMemory.capacityBytes());
    assertThatThrownBy(() -> txn(128)).hasMessageContaining(EtcdError.TOO_MANY_REQUESTS.text());
    String json = "{\"success\":[" + "{},".repeat(127) + "{}]}";
    try (RawExchange gateway =
        new RawExchange(wire.port(), "/v3/kv/txn", "Content-Length: " + json.length())) {
      gateway.send(json);
      assertThat(gateway.await("too many requests")).startsWith("HTTP/1.1 429");
    }
    txn(8);
    wire.decodedMemory.resize(0);
    txn(128);
  }

  @Test
  void aCompressedRequestCountsWholeUntilItsServiceIsDone() throws Exception {
    PutRequest put =
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20])).build();
    var method = WireFixture.method(MethodType.UNARY, PUT, put, PutResponse.getDefaultInstance());
    var call =
        ClientCalls.futureUnaryCall(
            wire.channel().newCall(method, CallOptions.DEFAULT.withCompression("gzip")), put);
    Promise<ReplyBuffer> reply = heldPut.get(20, TimeUnit.SECONDS);
    call.cancel(true);
    txn(); // follows the cancellation on the same connection
    assertThat(wire.decodedMemory.usedBytes()).isEqualTo(put.getSerializedSize());
    reply.fail(EtcdError.STOPPED.exception());
    await().until(() -> wire.decodedMemory.usedBytes() == 0);
  }

  @Test
  void anOpenStreamKeepsNothingOfItsRequests() {
    try (RawExchange watch =
        new RawExchange(wire.port(), "/v3/watch", "Transfer-Encoding: chunked")) {
      watch.sendChunk("{\"create_request\":{\"key\":\"" + "A".repeat(40_000) + "\"}}");
      watch.await("result");
      await().until(() -> wire.decodedMemory.usedBytes() == 0);
    }
  }
}

package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Loop;
import io.mooring.net.http.ClientConnections;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.RawHttp2;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Large requests wait for room in memory, while small ones pass. */
class LargeRequestQueueTest {

  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final int LARGE_BYTES = 300_000;

  /** Large requests that the budget has room for. */
  private static final int ROOM = 3;

  private static final int MAX_WAITING = 60;

  private final LargeRequestQueue budget =
      WireFixture.largeRequests(WireFixture.MAX_MESSAGE_BYTES, 1_000_000, MAX_WAITING);
  private final AtomicInteger handled = new AtomicInteger();
  private final AtomicInteger mostHandled = new AtomicInteger();
  private final Queue<Promise<ReplyBuffer>> held = new ConcurrentLinkedQueue<>();
  private volatile boolean hold;
  private WireFixture wire;

  @BeforeEach
  void start() throws Exception {
    wire =
        new WireFixture(
            2,
            (routes, loop) ->
                routes.unary(PUT, PutRequest.parser(), (context, put) -> put(loop, put)),
            (router, loop) -> router.route().handler(context -> context.end()),
            budget,
            ClientConnections.Settings.DEFAULT);
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
  }

  private Future<ReplyBuffer> put(Loop loop, PutRequest put) {
    ReplyBuffer reply = ReplyBuffer.of(PutResponse.getDefaultInstance());
    if (put.getValue().size() < LARGE_BYTES) {
      return Future.succeededFuture(reply);
    }
    mostHandled.accumulateAndGet(handled.incrementAndGet(), Math::max);
    Promise<ReplyBuffer> promise = loop.promise();
    if (hold) {
      held.add(promise);
    } else {
      loop.timer(
          1_000_000,
          () -> {
            handled.decrementAndGet();
            promise.complete(reply);
          });
    }
    return promise.future();
  }

  private static PutRequest request(int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .build();
  }

  /** Sends a request without waiting. */
  private CompletableFuture<Status> send(int valueBytes, CallOptions options) {
    PutRequest request = request(valueBytes);
    ClientCall<PutRequest, PutResponse> call =
        wire.channel()
            .newCall(
                WireFixture.method(
                    MethodType.UNARY, PUT, request, PutResponse.getDefaultInstance()),
                options);
    CompletableFuture<Status> status = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(call, request, new StatusObserver(status));
    return status;
  }

  private record StatusObserver(CompletableFuture<Status> status)
      implements StreamObserver<PutResponse> {
    @Override
    public void onNext(PutResponse value) {}

    @Override
    public void onError(Throwable t) {
      status.complete(Status.fromThrowable(t));
    }

    @Override
    public void onCompleted() {
      status.complete(Status.OK);
    }
  }

  private List<CompletableFuture<Status>> sendLarge(int count, CallOptions options) {
    List<CompletableFuture<Status>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(send(LARGE_BYTES, options));
    }
    return calls;
  }

  private static Status await(CompletableFuture<Status> call) throws Exception {
    return call.get(20, TimeUnit.SECONDS);
  }

  private void answerHeld() {
    hold = false;
    for (Promise<ReplyBuffer> promise = held.poll(); promise != null; promise = held.poll()) {
      handled.decrementAndGet();
      promise.complete(ReplyBuffer.of(PutResponse.getDefaultInstance()));
    }
  }

  @Test
  void aBurstOfLargeRequestsIsServedInSmallNumbers() throws Exception {
    hold = true;
    List<CompletableFuture<Status>> calls = sendLarge(MAX_WAITING, CallOptions.DEFAULT);
    Awaitility.await().until(() -> held.size() >= ROOM);
    answerHeld();
    for (CompletableFuture<Status> call : calls) {
      assertThat(await(call).isOk()).isTrue();
    }
    assertThat(mostHandled.get()).isEqualTo(ROOM);
    Awaitility.await().until(() -> budget.usedBytes() == 0);
    assertThat(budget.waiting()).isZero();
  }

  @Test
  void smallRequestsPassWhileLargeOnesWait() throws Exception {
    hold = true;
    CallOptions shortly = CallOptions.DEFAULT.withDeadlineAfter(500, TimeUnit.MILLISECONDS);
    List<CompletableFuture<Status>> first = sendLarge(ROOM, CallOptions.DEFAULT);
    Awaitility.await().until(() -> held.size() == ROOM);
    List<CompletableFuture<Status>> leaving = sendLarge(20, shortly);
    final List<CompletableFuture<Status>> patient = sendLarge(20, CallOptions.DEFAULT);
    assertThat(await(send(10_000, CallOptions.DEFAULT)).isOk()).isTrue();
    for (CompletableFuture<Status> call : leaving) {
      assertThat(await(call).getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    }
    assertThat(mostHandled.get()).isEqualTo(ROOM);
    answerHeld();
    for (CompletableFuture<Status> call : first) {
      assertThat(await(call).isOk()).isTrue();
    }
    for (CompletableFuture<Status> call : patient) {
      assertThat(await(call).isOk()).isTrue();
    }
    Awaitility.await().until(() -> budget.usedBytes() == 0);
  }

  @Test
  void tooManyWaitingRequestsAreRefused() throws Exception {
    hold = true;
    List<CompletableFuture<Status>> calls = sendLarge(ROOM + MAX_WAITING + 5, CallOptions.DEFAULT);
    Awaitility.await().until(() -> calls.stream().filter(CompletableFuture::isDone).count() == 5);
    for (CompletableFuture<Status> call : calls) {
      if (call.isDone()) {
        assertThat(call.get().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(call.get().getDescription())
            .isEqualTo(LargeRequestQueue.TOO_MANY_LARGE_REQUESTS.text());
      }
    }
    answerHeld();
    for (CompletableFuture<Status> call : calls) {
      await(call);
    }
  }

  /** Unfinished messages occupy the budget only as long as their connection lives. */
  @Test
  @Covers("O22")
  void aClientThatLeavesInTheMiddleOfAMessageReturnsItsShare() throws Exception {
    try (RawHttp2 leaving = new RawHttp2(wire.port())) {
      for (int i = 0; i < ROOM + 3; i++) {
        int stream = leaving.open("KV/Put");
        byte[] begin = new byte[1_000];
        System.arraycopy(RawHttp2.int32(LARGE_BYTES), 0, begin, 1, 4);
        leaving.frame(Http2Bytes.DATA, 0, stream, begin);
      }
      leaving.send();
      Awaitility.await().until(() -> budget.waiting() == 3);
    }
    Awaitility.await().until(() -> budget.usedBytes() == 0 && budget.waiting() == 0);
  }

  @Test
  void messagesAreReadInWhateverPiecesTheyCome() throws Exception {
    PutRequest request = request(20_000);
    byte[] message = request.toByteArray();
    byte[] all = new byte[GrpcFraming.FRAME_HEADER_BYTES + message.length];
    System.arraycopy(RawHttp2.int32(message.length), 0, all, 1, 4);
    System.arraycopy(message, 0, all, GrpcFraming.FRAME_HEADER_BYTES, message.length);
    try (RawHttp2 client = new RawHttp2(wire.port())) {
      for (int piece : new int[] {1, 3, 4, 5, 6, 7_000, 16_000}) {
        int stream = client.open("KV/Put");
        int at = 0;
        while (at < all.length) {
          // The prefix comes in small pieces, and the rest in frames of legal size.
          int length = Math.min(at < 10 ? piece : 16_000, all.length - at);
          boolean last = at + length == all.length;
          client.frame(
              Http2Bytes.DATA,
              last ? Http2Bytes.END_STREAM : 0,
              stream,
              Arrays.copyOfRange(all, at, at + length));
          at += length;
        }
        client.send();
        assertThat(client.readAnswer()).as("pieces of %d bytes", piece).isEqualTo(stream);
      }
    }
  }
}

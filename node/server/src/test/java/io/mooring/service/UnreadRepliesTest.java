package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.mooring.admission.Admission;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.testing.Covers;
import io.mooring.base.Limits;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.RawHttp2;
import io.mooring.testing.RawClient;
import io.netty.handler.codec.http2.Http2Error;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client requests large replies to its writes and never reads them. */
class UnreadRepliesTest {

  private static final int VALUE_BYTES = 100_000;
  private static final int BUDGET_BYTES = 1_000_000;
  private static final int WINDOW_BYTES = 65_535;

  /** The setting of an initial window of 0 bytes. */
  private static final byte[] NO_WINDOW = {0, 4, 0, 0, 0, 0};

  @Test
  @Covers("O22")
  void unreadRepliesAreLimited(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory, 0, BUDGET_BYTES)) {
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k"))
              .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
              .setPrevKv(true)
              .build();
      member.call("KV/Put", put, PutResponse.getDefaultInstance());
      // This client requests no messages, so its flow control windows fill up.
      ManagedChannel notReading =
          NettyChannelBuilder.forAddress("127.0.0.1", member.wire.port())
              .usePlaintext()
              .flowControlWindow(WINDOW_BYTES)
              .build();
      // Call until the windows are full and the budget is used up, and then as often again.
      Awaitility.await()
          .until(() -> {
            for (int i = 0; i < 5; i++) {
              callWithoutReading(notReading, put);
            }
            return status(member, put) == Status.Code.RESOURCE_EXHAUSTED;
          });
      for (int i = 0; i < 50; i++) {
        callWithoutReading(notReading, put);
      }
      assertThat(member.budget.exceeds(Admission.SCARCE_FRACTION)).isTrue();
      // Only replies that were in progress when the budget ran out may exceed it.
      assertThat(member.budget.usedBytes()).isLessThan(BUDGET_BYTES + 10 * VALUE_BYTES);
      assertThat(status(member, put.toBuilder().setPrevKv(false).build()))
          .as("a write with a small reply")
          .isEqualTo(Status.Code.OK);
      assertThat(member.call("KV/Txn", guarded(put), TxnResponse.getDefaultInstance()))
          .as("a guarded write that returns a value only if it fails")
          .matches(TxnResponse::getSucceeded);
      member.call(
          "KV/Compact",
          CompactionRequest.newBuilder().setRevision(2).build(),
          CompactionResponse.getDefaultInstance());
      notReading.shutdownNow();
      Awaitility.await().until(() -> member.budget.usedBytes() == 0);
      assertThat(status(member, put)).isEqualTo(Status.Code.OK);
    }
  }

  /** A reply occupies memory only for a while if its client takes nothing, or only its begin. */
  @Test
  @Tag("gate")
  @Covers("O22")
  void anUnreadReplyIsResetInTime(@TempDir Path directory) throws Exception {
    int keys = 30;
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(new byte[1]))
            .setRangeEnd(ByteString.copyFrom(new byte[1]))
            .build();
    try (MemberFixture member = new MemberFixture(directory);
        RawHttp2 takesNothing = new RawHttp2(member.wire.port(), NO_WINDOW);
        RawHttp2 takesTheBegin = new RawHttp2(member.wire.port())) {
      for (int i = 0; i < keys; i++) {
        PutRequest put =
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k" + i))
                .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
                .build();
        member.call("KV/Put", put, PutResponse.getDefaultInstance());
      }
      for (RawHttp2 client : List.of(takesNothing, takesTheBegin)) {
        client.message(client.open("KV/Range"), Http2Bytes.END_STREAM, all);
        client.send();
      }
      Awaitility.await().until(() -> member.budget.usedBytes() > 2 * keys * VALUE_BYTES);
      Awaitility.await()
          .atMost(Duration.ofSeconds(2 * Limits.UNREAD_REPLY_SECONDS))
          .until(() -> member.budget.usedBytes() == 0);
      for (RawHttp2 client : List.of(takesNothing, takesTheBegin)) {
        RawHttp2.Frame frame;
        do {
          frame = client.read();
        } while (frame.type() != Http2Bytes.RST_STREAM);
        assertThat(frame.stream()).isEqualTo(1);
        assertThat(frame.payload())
            .as("a code after which etcd's clients go on")
            .isEqualTo(RawHttp2.int32((int) Http2Error.INTERNAL_ERROR.code()));
      }
    }
  }

  /** Writes like Kubernetes controllers: put if the key is unchanged, else return its value. */
  private static TxnRequest guarded(PutRequest put) {
    RangeRequest get = RangeRequest.newBuilder().setKey(put.getKey()).build();
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(put.getKey())
                .setTarget(Compare.CompareTarget.CREATE)
                .setResult(Compare.CompareResult.GREATER))
        .addSuccess(
            RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(put.getKey())))
        .addFailure(RequestOp.newBuilder().setRequestRange(get))
        .build();
  }

  private static Status.Code status(MemberFixture member, PutRequest put) {
    try {
      member.call("KV/Put", put, PutResponse.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  /** Sends a call and never reads its reply, so that the window stays full. */
  private static void callWithoutReading(ManagedChannel client, PutRequest put) {
    ClientCall<PutRequest, PutResponse> call =
        client.newCall(
            RawClient.method(
                MethodDescriptor.MethodType.UNARY,
                "etcdserverpb.KV/Put",
                put,
                PutResponse.getDefaultInstance()),
            CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.sendMessage(put);
    call.halfClose();
  }
}

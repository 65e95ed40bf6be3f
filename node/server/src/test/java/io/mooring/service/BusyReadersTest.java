package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A read that waits for a busy reader thread fails only at its deadline, as in etcd. */
class BusyReadersTest {

  private static final int READERS = 2;
  private static final int READS = 5_000;

  @Test
  void readsWaitWhileAllReadersAreBusy(@TempDir Path directory) throws Exception {
    CountDownLatch busy = new CountDownLatch(READERS);
    CountDownLatch release = new CountDownLatch(1);
    try (MemberFixture member = new MemberFixture(directory)) {
      for (int i = 0; i < READERS; i++) {
        member.readers.offer(
            () -> {
              busy.countDown();
              await(release);
            });
      }
      busy.await();
      RequestOp get =
          RequestOp.newBuilder()
              .setRequestRange(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")))
              .build();
      TxnRequest read = TxnRequest.newBuilder().addSuccess(get).build();
      MethodDescriptor<TxnRequest, TxnResponse> txn =
          WireFixture.method(
              MethodType.UNARY, "/etcdserverpb.KV/Txn", read, TxnResponse.getDefaultInstance());
      List<Future<TxnResponse>> replies = new ArrayList<>();
      for (int i = 0; i < READS; i++) {
        ClientCall<TxnRequest, TxnResponse> call =
            member.wire.channel().newCall(txn, CallOptions.DEFAULT);
        replies.add(ClientCalls.futureUnaryCall(call, read));
      }
      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> member.readers.waiting() == READS);
      CallOptions shortDeadline = CallOptions.DEFAULT.withDeadlineAfter(50, TimeUnit.MILLISECONDS);
      StatusRuntimeException expired =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () -> ClientCalls.blockingUnaryCall(member.wire.channel(), txn, shortDeadline, read));
      assertThat(expired.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
      release.countDown();
      for (Future<TxnResponse> reply : replies) {
        assertThat(reply.get().getSucceeded()).isTrue();
      }
    } finally {
      release.countDown();
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A read that waits for a busy reader thread is dropped only if its deadline has passed. */
class BusyReadersTest {

  private static final int READERS = 2;
  private static final int READS = 5_000;

  @Test
  void readsWaitWhileAllReadersAreBusy(@TempDir Path directory) throws Exception {
    CountDownLatch busy = new CountDownLatch(READERS);
    CountDownLatch release = new CountDownLatch(1);
    CompletableFuture<ReplyBuffer> expired = new CompletableFuture<>();
    try (MemberFixture member = new MemberFixture(directory);
        ThreadLoop loop =
            new ThreadLoop("client", (where, cause) -> expired.completeExceptionally(cause))) {
      for (int i = 0; i < READERS; i++) {
        member.readers.offer(() -> {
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
          .until(() -> member.readers.queuedCount() == READS);

      // A direct call has no gRPC timer, so only the reader thread can fail it.
      KvService kv = member.services.createCore(loop).kv();
      long deadlineNs = loop.nowNs() + TimeUnit.MILLISECONDS.toNanos(50);
      CallContext context = new CallContext(loop, deadlineNs, Credentials.NONE, false);
      loop.execute(() ->
          kv.txn(context, read).onComplete(expired::complete, expired::completeExceptionally));
      Awaitility.await()
          .until(() -> member.readers.queuedCount() == READS + 1 && loop.nowNs() - deadlineNs > 0);
      assertThat(expired).isNotDone();

      release.countDown();
      for (Future<TxnResponse> reply : replies) {
        assertThat(reply.get().getSucceeded()).isTrue();
      }
      assertThatThrownBy(expired::get)
          .cause()
          .isInstanceOfSatisfying(
              EtcdException.class,
              e -> assertThat(e.error()).isEqualTo(EtcdError.DEADLINE_EXCEEDED));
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

package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.testing.Covers;
import io.mooring.apply.ApplyDriver;
import io.mooring.base.CapturedLog;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Deletes very many keys in one request, on real threads and engines, and then compacts them.
 * Another client goes on writing.
 */
@Tag("gate")
class DeleteManyTest {

  private static final int KEYS = 100_000;
  private static final int OPS = 100;
  private static final ByteString FROM = ByteString.copyFromUtf8("k");
  private static final ByteString TO = ByteString.copyFromUtf8("l");

  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  @Covers({"O10", "O11"})
  void otherWritesGoOnDuringAHugeDeleteAndItsCompaction(String engine) {
    try (CapturedLog log = CapturedLog.of(ApplyDriver.class);
        TestNode node =
            TestNode.start(directory.resolve(engine), engine, "--warning-apply-duration=1ms");
        RawClient client = new RawClient(node.clientPort(), 60_000);
        RawClient other = new RawClient(node.clientPort())) {
      for (int i = 0; i < KEYS; i += OPS) {
        call(client, "Txn", puts(i, 0), TxnResponse.getDefaultInstance());
      }
      DeleteRangeRequest all = DeleteRangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).build();
      CompletableFuture<DeleteRangeResponse> delete =
          CompletableFuture.supplyAsync(
              () -> call(client, "DeleteRange", all, DeleteRangeResponse.getDefaultInstance()));
      long revision = writeUntil(other, delete);
      assertThat(delete.join().getDeleted()).isEqualTo(KEYS);
      assertThat(revision - delete.join().getHeader().getRevision())
          .as("writes that came after the delete and were answered before it")
          .isGreaterThan(1);
      assertThat(log.take()).anyMatch(line -> line.endsWith("in the background"));
      assertThat(count(client)).isZero();

      CompactionRequest physical =
          CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
      CompletableFuture<CompactionResponse> compaction =
          CompletableFuture.supplyAsync(
              () -> call(client, "Compact", physical, CompactionResponse.getDefaultInstance()));
      assertThat(writeUntil(other, compaction) - revision).isGreaterThan(2);
      assertThat(compaction).isCompleted();
      assertThat(count(client)).isZero();
    }
  }

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  @Covers("O10")
  void aTransactionAndARevokeDeleteVeryManyKeys(String engine) {
    try (TestNode node = TestNode.start(directory.resolve(engine), engine);
        RawClient client = new RawClient(node.clientPort(), 60_000);
        RawClient other = new RawClient(node.clientPort(), 60_000)) {
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build();
      client.call("etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance());
      for (int i = 0; i < KEYS; i += OPS) {
        call(client, "Txn", puts(i, 7), TxnResponse.getDefaultInstance());
      }
      DeleteRangeRequest.Builder half =
          DeleteRangeRequest.newBuilder().setKey(FROM).setRangeEnd(key(KEYS / 2));
      TxnRequest request =
          TxnRequest.newBuilder()
              .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(half))
              .build();
      CompletableFuture<TxnResponse> txn =
          CompletableFuture.supplyAsync(
              () -> call(client, "Txn", request, TxnResponse.getDefaultInstance()));
      writeUntil(other, txn);
      assertThat(txn.join().getResponses(0).getResponseDeleteRange().getDeleted())
          .isEqualTo(KEYS / 2);
      assertThat(count(client)).isEqualTo(KEYS / 2);

      LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(7).build();
      client
          .call("etcdserverpb.Lease/LeaseRevoke", revoke, LeaseRevokeResponse.getDefaultInstance())
          .value();
      assertThat(count(client)).isZero();
    }
    try (TestNode node = TestNode.start(directory.resolve(engine), engine);
        RawClient client = new RawClient(node.clientPort(), 60_000)) {
      assertThat(count(client)).isZero();
    }
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "k%08d", number));
  }

  private static <R extends Message> R call(
      RawClient client, String method, Message request, R reply) {
    return client.call("etcdserverpb.KV/" + method, request, reply).value();
  }

  private static long count(RawClient client) {
    RangeRequest count =
        RangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).setCountOnly(true).build();
    return call(client, "Range", count, RangeResponse.getDefaultInstance()).getCount();
  }

  private static TxnRequest puts(int from, long leaseId) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = from; i < from + OPS; i++) {
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(
                  PutRequest.newBuilder()
                      .setKey(key(i))
                      .setLease(leaseId)
                      .setValue(ByteString.copyFromUtf8("value"))));
    }
    return txn.build();
  }

  /** Puts a key again and again until a call has ended; returns the last revision. */
  private static long writeUntil(RawClient client, CompletableFuture<?> call) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("other")).build();
    long revision;
    do {
      revision =
          call(client, "Put", put, PutResponse.getDefaultInstance()).getHeader().getRevision();
    } while (!call.isDone());
    return revision;
  }
}

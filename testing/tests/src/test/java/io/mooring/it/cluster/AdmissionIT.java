package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.testing.Covers;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No member lets through a delete that another one has no heap for. */
@Tag("gate")
class AdmissionIT {

  /** Their delete takes 27 MiB, and a heap of 64 MiB allows a third of itself. */
  private static final int KEYS = 48_000;

  private static final int TXN_KEYS = 120;
  private static final Duration LIMIT = Duration.ofSeconds(90);

  @Test
  @Covers("M16")
  void aLaggingMemberWithALargeHeapRefusesWhatTheSmallestCannotApply(@TempDir Path temp) {
    Program small = Program.mooring("lmdb").withJvmFlags("-Xmx64m");
    Program large = Program.mooring("memory").withJvmFlags("-Xmx512m");
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(small, small, large));
        RawClient current = new RawClient(cluster.clientPorts().get(0));
        RawClient lagging = new RawClient(cluster.clientPorts().get(2))) {
      cluster.awaitLeader();
      cluster.pause(2);
      cluster.awaitLeaderAmong(0, 1);
      for (int first = 0; first < KEYS; first += TXN_KEYS) {
        TxnRequest txn = puts(first);
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .pollInSameThread()
            .atMost(LIMIT)
            .until(() ->
                current.call("etcdserverpb.KV/Txn", txn, TxnResponse.getDefaultInstance()).ok());
      }
      cluster.resume(2);

      Status answer =
          Awaitility.await()
              .pollDelay(Duration.ZERO)
              .atMost(LIMIT)
              .until(
                  () -> deleteAll(lagging),
                  status -> status.isOk() || status.getCode() == Status.Code.FAILED_PRECONDITION);
      assertThat(answer.getDescription())
          .as(cluster::outputs)
          .contains("too many keys at once", "limited by member");
      assertThat(deleteAll(current).getDescription()).contains("too many keys at once");
    }
  }

  private static TxnRequest puts(int first) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = first; i < first + TXN_KEYS; i++) {
      ByteString key = ByteString.copyFromUtf8(String.format(Locale.ROOT, "/%0399d", i));
      txn.addSuccessBuilder().setRequestPut(PutRequest.newBuilder().setKey(key));
    }
    return txn.build();
  }

  private static Status deleteAll(RawClient client) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    return client
        .call(
            "etcdserverpb.KV/DeleteRange",
            DeleteRangeRequest.newBuilder().setKey(all).setRangeEnd(all).build(),
            DeleteRangeResponse.getDefaultInstance())
        .status();
  }
}

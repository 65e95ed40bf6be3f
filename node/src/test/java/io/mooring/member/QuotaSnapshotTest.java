package io.mooring.member;

import static io.mooring.testing.TestCluster.retry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.quota.QuotaAccount;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quotas on a process whose store was replaced by a Raft snapshot, so it saw none of the puts. */
@Tag("gate")
class QuotaSnapshotTest {

  @Test
  void aReplicaEnforcesEveryQuotaThatItsSnapshotContains(@TempDir Path directory) {
    try (TestCluster cluster =
        new TestCluster(directory, TestCluster.SMALL, "http", TestCluster.QUICK)) {
      cluster.found("a");
      // After a removal, a new follower is always sent a snapshot.
      cluster.remove(cluster.add("gone", true, "a").getMember().getID(), "a");
      retry(() -> put(cluster, "a", "/mooring/quotas/namespaces/pay", "{\"keys\":2}"));
      put(cluster, "a", "/mooring/quotas/prefixes//namespaces/pay/jobs/", "{\"writes\":100}");
      put(cluster, "a", "/namespaces/pay/jobs/1", "");
      put(cluster, "a", "/namespaces/pay/jobs/2", "");
      put(cluster, "a", "/namespaces/shop/services/s/1", "");

      cluster.startReplica("r", "a");

      assertThat(directory.resolve("r/member/engine-2")).exists();
      // Size limits apply once the replica has scanned its keys.
      await()
          .atMost(Duration.ofSeconds(30))
          .until(
              () -> cluster.member("r").core().store().admission().quotas().table().reported(),
              all -> all.size() == 2 && all.stream().allMatch(QuotaAccount::isMeasured));
      assertThat(catchThrowable(() -> put(cluster, "r", "/namespaces/pay/jobs/3", "")))
          .hasMessageContaining("namespace pay: 2 of 2 keys");
      put(cluster, "r", "/namespaces/pay/jobs/2", "an overwrite");
      put(cluster, "r", "/namespaces/shop/services/s/2", "");
    }
  }

  private static PutResponse put(TestCluster cluster, String name, String key, String value) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    return cluster.call(name, "KV/Put", put, PutResponse.getDefaultInstance());
  }
}

package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What a new member reports before the first write. */
@Tag("gate")
class FreshMemberTest {

  private static final String QUOTA = "etcd_server_quota_backend_bytes";
  private static final String IN_USE = "etcd_mvcc_db_total_size_in_use_in_bytes";
  private static final String USED = "mooring_quota_used_bytes";

  @TempDir Path directory;

  static java.util.stream.Stream<String> engines() {
    return TestNode.engines();
  }

  /** {@code etcdctl endpoint status} divides by the size, and prints a negative quota as 18 EB. */
  @ParameterizedTest
  @MethodSource("engines")
  void aNewStoreIsInUseAndMayGrowAsFarAsItsDiskOrHeapPermits(String engine) {
    try (TestNode node = TestNode.start(directory, engine);
        RawClient client = new RawClient(node.clientPort())) {
      // Each gauge is read separately, so a background commit during a scrape makes them disagree.
      StatusResponse status;
      MetricsPage metrics;
      do {
        status = status(client);
        metrics = MetricsPage.of(node.clientPort());
      } while (status(client).getDbSize() != status.getDbSize());
      long mostBytes =
          engine.equals("memory")
              ? Runtime.getRuntime().maxMemory()
              : directory.toFile().getTotalSpace();
      assertThat(status.getDbSize()).isPositive();
      assertThat(status.getDbSizeInUse()).isBetween(status.getDbSize() / 2, status.getDbSize());
      assertThat(status.getDbSizeQuota()).isBetween(status.getDbSize() + 1, mostBytes);
      double size = metrics.value("etcd_mvcc_db_total_size_in_bytes");
      assertThat(size).isEqualTo((double) status.getDbSize());
      assertThat(metrics.value(IN_USE)).isBetween(size / 2, size);
      assertThat(metrics.value(QUOTA)).isBetween(size + 1, (double) mostBytes);
    }
  }

  /** What the engine needs for each key is in use too: no defragmentation would free it. */
  @Test
  void theMemoryEngineHasNoUnusedSpaceAndItsQuotaCountsTheHeap() {
    try (TestNode node = TestNode.start(directory, "memory");
        RawClient client = new RawClient(node.clientPort())) {
      for (int i = 0; i < 100; i++) {
        put(client, "k" + i);
      }
      StatusResponse status = status(client);
      assertThat(status.getDbSizeInUse()).isEqualTo(status.getDbSize());
      assertThat(MetricsPage.of(node.clientPort()).value(USED))
          .isEqualTo((double) status.getDbSize());
    }
  }

  @Test
  void statusAndMetricsShowTheSameQuota() {
    try (TestNode node = TestNode.start(directory, "lmdb", "--quota-backend-bytes=100000000");
        RawClient client = new RawClient(node.clientPort())) {
      assertThat(status(client).getDbSizeQuota()).isEqualTo(100_000_000);
      assertThat(MetricsPage.of(node.clientPort()).value(QUOTA)).isEqualTo(100_000_000);
      assertThat(MetricsPage.of(node.clientPort()).value(USED)).as("keys and values").isZero();
    }
  }

  @Test
  void listsLeasesByRemainingTime() {
    try (TestNode node = TestNode.start(directory, "memory");
        RawClient client = new RawClient(node.clientPort())) {
      long[] ttls = {500, 100, 300, 200};
      for (int i = 0; i < ttls.length; i++) {
        LeaseGrantRequest grant =
            LeaseGrantRequest.newBuilder().setID(i + 1).setTTL(ttls[i]).build();
        assertThat(
                client
                    .call(
                        "etcdserverpb.Lease/LeaseGrant",
                        grant,
                        LeaseGrantResponse.getDefaultInstance())
                    .ok())
            .isTrue();
      }
      LeaseLeasesResponse leases =
          client
              .call(
                  "etcdserverpb.Lease/LeaseLeases",
                  LeaseLeasesRequest.getDefaultInstance(),
                  LeaseLeasesResponse.getDefaultInstance())
              .value();
      assertThat(leases.getLeasesList())
          .extracting(LeaseStatus::getID)
          .containsExactly(2L, 4L, 3L, 1L);
    }
  }

  private static void put(RawClient client, String key) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    assertThat(client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).ok())
        .isTrue();
  }

  private static StatusResponse status(RawClient client) {
    return client
        .call(
            "etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance())
        .value();
  }
}

package io.mooring.it.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.it.ServerProcess;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the metrics page with real etcd's: families, types and buckets must be equal, except for
 * the reviewed differences below.
 */
@Tag("gate")
class MetricsIT {

  /** Metrics of etcd's v2 store, its files and its runtime. Mooring has no such parts. */
  private static final Set<String> NOT_OURS =
      Set.of(
          "etcd_debugging_disk_backend_commit_rebalance_duration_seconds",
          "etcd_debugging_disk_backend_commit_spill_duration_seconds",
          "etcd_debugging_disk_backend_commit_write_duration_seconds",
          "etcd_debugging_snap_save_marshalling_duration_seconds",
          "etcd_debugging_snap_save_total_duration_seconds",
          "etcd_debugging_store_expires_total",
          "etcd_debugging_store_reads_total",
          "etcd_debugging_store_watch_requests_total",
          "etcd_debugging_store_watchers",
          "etcd_debugging_store_writes_total",
          "etcd_debugging_mvcc_db_compaction_keys_total",
          "process_virtual_memory_max_bytes");

  /** Metrics that etcd 3.4 still has and the contract (etcd 3.7) does not. */
  private static final Set<String> OF_34 =
      Set.of(
          "etcd_debugging_mvcc_db_total_size_in_bytes",
          "etcd_debugging_mvcc_delete_total",
          "etcd_debugging_mvcc_put_total",
          "etcd_debugging_mvcc_range_total",
          "etcd_debugging_mvcc_txn_total");

  @TempDir Path directory;

  @Test
  void metricFamiliesMatchEtcd() {
    try (ServerProcess etcd = ServerProcess.etcd(directory.resolve("etcd"));
        TestNode ours = TestNode.start(directory.resolve("ours"), "memory")) {
      for (int port : new int[] {etcd.clientPort(), ours.clientPort()}) {
        try (RawClient client = new RawClient(port)) {
          client.call(
              "etcdserverpb.KV/Put",
              PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build(),
              PutResponse.getDefaultInstance());
        }
      }
      MetricsPage theirPage = MetricsPage.of(etcd.clientPort());
      MetricsPage ourPage = MetricsPage.of(ours.clientPort());
      Map<String, String> expected = new TreeMap<>(theirPage.types());
      expected.keySet().removeIf(name -> name.matches("(go|promhttp|etcd_grpc_proxy)_.*"));
      expected.keySet().removeAll(NOT_OURS);
      expected.keySet().removeAll(OF_34);
      assertThat(ourPage.types()).containsAllEntriesOf(expected);
      expected.forEach((name, type) -> {
        if (type.equals("histogram")) {
          assertThat(ourPage.bounds(name)).as(name).isEqualTo(theirPage.bounds(name));
        }
      });
    }
  }
}

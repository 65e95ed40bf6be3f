package io.mooring.member;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.testing.Covers;
import io.mooring.machine.View;
import io.mooring.snapshot.SnapshotService;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** History that is bounded by space, on whole members. */
@SuppressWarnings("NullAway.Init") // set before each
class HistorySpaceTest {

  private static final int MIB = 1 << 20;
  private static final int VALUE_BYTES = 32 << 10;
  private static final int PUTS_PER_MIB = MIB / VALUE_BYTES;

  @TempDir Path directory;

  private final Random random = new Random(1);
  private TestCluster cluster;

  @BeforeEach
  void prepare() {
    cluster = new TestCluster(directory, TestCluster.SMALL, "http", TestCluster.QUICK);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Writes once, so that a refusal fails the test. */
  private void put(String key) {
    byte[] value = new byte[VALUE_BYTES];
    random.nextBytes(value);
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(value))
            .build();
    cluster.call("a", "KV/Put", put, PutResponse.getDefaultInstance());
  }

  private void churn(int mebibytes) {
    for (int i = 0; i < mebibytes * PUTS_PER_MIB; i++) {
      put("k" + i % 10);
    }
  }

  /** Writes no faster than history is dropped, so that no speed of the machine is asserted. */
  private void churnBelow(int mebibytes, long storeBytes) {
    for (int i = 0; i < mebibytes; i++) {
      until(() ->
          cluster.all().stream()
              .allMatch(it -> it.view().engine().state().logicalBytes() < storeBytes));
      churn(1);
    }
  }

  private View view() {
    return cluster.all().get(0).view();
  }

  private long keptMebibytes() {
    return (view().revision() - view().compactRevision()) / PUTS_PER_MIB;
  }

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  @Tag("gate")
  void aStoreThatIsFullOfHistoryRecoversAtTheFirstWriteAndStaysWritable(String engine) {
    cluster.flags().putAll(Map.of("storage-engine", engine, "quota-backend-bytes", "8MiB"));
    cluster.flags().put("auto-compaction-by-space", "false");
    cluster.found("a");
    assertThatThrownBy(() -> churn(9)).hasMessageContaining("space exceeded");
    until(() -> view().alarms().noSpace());
    assertThat(view().compactRevision()).as("as in etcd").isNegative();

    cluster.stop("a");
    cluster.flags().remove("auto-compaction-by-space");
    cluster.start("a");
    until(() -> historyIsMeasured("a"));
    assertThat(view().compactRevision()).as("nothing has asked for space").isNegative();
    assertThatThrownBy(() -> put("k0")).hasMessageContaining("space exceeded");
    until(() -> !view().alarms().noSpace());
    assertThat(keptMebibytes()).isGreaterThanOrEqualTo(2);

    churnBelow(16, 13 * MIB / 2);
    assertThat(keptMebibytes()).isGreaterThanOrEqualTo(2);
    assertThat(MetricsPage.get(cluster.clientPort("a"), "/metrics"))
        .contains("mooring_history_bounded_by_space 1", "mooring_history_reach_seconds ")
        .containsPattern("mooring_history_space_compactions_total [1-9]");
  }

  private boolean historyIsMeasured(String leader) {
    return MetricsPage.of(cluster.clientPort(leader)).value("mooring_history_droppable_ratio")
        > 0.9;
  }

  @Test
  @Tag("gate")
  void aWriteThatAFollowerRejectsMakesTheLeaderCompact() {
    cluster.flags().put("quota-backend-bytes", "4MiB");
    cluster.flags().put("auto-compaction-by-space", "false");
    cluster.found("a", "b");
    assertThatThrownBy(() -> churn(5)).hasMessageContaining("space exceeded");
    until(() -> cluster.all().stream().allMatch(it -> it.view().alarms().noSpace()));

    cluster.flags().remove("auto-compaction-by-space");
    for (String name : List.of("a", "b")) {
      cluster.stop(name);
      cluster.start(name);
    }
    cluster.lead("b");
    until(() -> historyIsMeasured("b"));
    assertThat(view().compactRevision()).isNegative();
    assertThatThrownBy(() -> put("k0")).hasMessageContaining("space exceeded");
    until(() -> !view().alarms().noSpace());
  }

  @Test
  @Tag("gate")
  void liveDataThatDoesNotFitIsStillRefused() {
    cluster.flags().put("quota-backend-bytes", "4MiB");
    cluster.found("a");
    assertThatThrownBy(() -> Stream.iterate(0, i -> i + 1).limit(200).forEach(i -> put("k" + i)))
        .hasMessageContaining("space exceeded");
    assertThat(view().compactRevision()).isNegative();
  }

  @Test
  @Tag("gate")
  void theHeapOfAFollowerCounts() {
    String members = cluster.initialCluster("a", "b", "c");
    Stream.of(Map.entry("a", "lmdb"), Map.entry("b", "rocksdb"), Map.entry("c", "memory"))
        .map(member ->
            cluster.launch(
                member.getKey(),
                Map.of("initial-cluster", members, "storage-engine", member.getValue())))
        .toList()
        .forEach(life -> life.serving().join());
    cluster.lead("a");
    long heapLimitBytes = cluster.status("c").getDbSizeQuota();
    churnBelow((int) (3 * heapLimitBytes / MIB), heapLimitBytes * 4 / 5);
    assertThat(keptMebibytes()).isGreaterThanOrEqualTo(heapLimitBytes / MIB / 4);
  }

  @Test
  @Tag("faults")
  void theMapOfLmdbCounts() {
    cluster.flags().put("storage-engine", "lmdb");
    cluster.flags().put("engine-option", "lmdb.map-bytes=1GiB");
    cluster.found("a");
    churnBelow(1_200, 500 * MIB);
    assertThat(keptMebibytes()).isGreaterThanOrEqualTo(128);
  }

  @Test
  @Tag("gate")
  @Covers("R39")
  void aSlowReplicaKeepsNoCompactedHistoryThatWritesNeed() {
    cluster.flags().put("quota-backend-bytes", "8MiB");
    cluster.flags().put("auto-compaction-by-space", "false");
    cluster.found("a");
    try (PinRegistry.Pin pin = pinForReplica()) {
      churn(5);
      compact();
      until(() -> {
        if (view().engine().state().logicalBytes() < 15 * MIB / 2) {
          put("k0");
        }
        return pin.broken();
      });
    }
    churnBelow(1, 4 * MIB);

    try (PinRegistry.Pin pin = pinForReplica()) {
      assertThatThrownBy(() -> churn(9)).hasMessageContaining("space exceeded");
      until(() -> view().alarms().noSpace());
      compact();
      until(pin::broken);
    }
  }

  private PinRegistry.Pin pinForReplica() {
    PinRegistry pins = cluster.leader().core().apply().pins();
    return pins.pin(
        view().revision(), SnapshotService.REPLICA_PIN_OWNER, System.nanoTime() + (1L << 40));
  }

  private void compact() {
    CompactionRequest all = CompactionRequest.newBuilder().setRevision(view().revision()).build();
    cluster.call("a", "KV/Compact", all, CompactionResponse.getDefaultInstance());
  }

  @Test
  @Tag("gate")
  void aReaderKeepsCompactedHistoryOnlyWhileThereIsRoom() {
    cluster.flags().put("quota-backend-bytes", "8MiB");
    cluster.found("a");
    PinRegistry pins = cluster.leader().core().apply().pins();
    try (PinRegistry.Pin pin = pins.pin(1, "stalled backup", System.nanoTime() + (1L << 40))) {
      churn(5);
      until(() -> view().compactRevision() > 1);
      await().during(Duration.ofMillis(500)).until(() -> !pin.broken());
      churn(2);
      for (int i = 0; i < PUTS_PER_MIB / 2; i++) {
        put("k0");
      }
      until(pin::broken);
      churnBelow(4, 13 * MIB / 2);
    }
  }
}

package io.mooring.member;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.DefragmentResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.os.FileOps;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.testing.Covers;
import io.mooring.machine.View;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import io.vertx.core.Future;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The defragmentation of a member on LMDB, which changes to a copy of its store. */
@SuppressWarnings("NullAway.Init") // set before each
@Tag("gate")
class DefragmentTest {

  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private final CompletableFuture<Void> paused = new CompletableFuture<>();
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();
  private TestCluster cluster;

  @BeforeEach
  void prepare() {
    cluster = new TestCluster(directory);
    cluster.flags().put("storage-engine", "lmdb");
  }

  @AfterEach
  void stop() {
    resumed.complete(null);
    cluster.close();
  }

  /** Leaves a file of 8 MiB or more, with one small key and its two versions. */
  private void fragment() {
    for (int i = 0; i < 8; i++) {
      cluster.put("a", "k", MIB);
    }
    cluster.put("a", "k", 1);
    long revision = cluster.status("a").getHeader().getRevision();
    cluster.put("a", "k", 2);
    compact(revision);
    assertThat(cluster.status("a").getDbSize()).isGreaterThan(8 * MIB);
  }

  private void compact(long revision) {
    CompactionRequest compaction =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    cluster.call("a", "KV/Compact", compaction, CompactionResponse.getDefaultInstance());
  }

  private void defragment() {
    cluster.call(
        "a",
        "Maintenance/Defragment",
        DefragmentRequest.getDefaultInstance(),
        DefragmentResponse.getDefaultInstance());
  }

  private int hash(String name) {
    HashKVRequest request = HashKVRequest.getDefaultInstance();
    return cluster
        .call(name, "Maintenance/HashKV", request, HashKVResponse.getDefaultInstance())
        .getHash();
  }

  private ControlledMember member() {
    return cluster.all().get(0);
  }

  private List<String> engines() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("a/member"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith("engine-"))
          .toList();
    }
  }

  /** The steps of etcd's TestAlarm. {@code etcdctl alarm disarm} lists the alarms first. */
  @Test
  void theAlarmCanBeDisarmedAfterCompactingAndDefragmenting() {
    cluster.flags().put("quota-backend-bytes", Integer.toString(13 * 4096));
    cluster.flags().put("auto-compaction-by-space", "false");
    cluster.found("a");
    cluster.put("a", "small", 64);
    PutRequest page =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("page"))
            .setValue(ByteString.copyFrom(new byte[4096]))
            .build();
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 14; i++) {
                cluster.call("a", "KV/Put", page, PutResponse.getDefaultInstance());
              }
            })
        .hasMessageContaining("database space exceeded");
    List<AlarmMember> raised = alarms(AlarmRequest.newBuilder());
    assertThat(raised).hasSize(1);

    compact(cluster.status("a").getHeader().getRevision());
    defragment();

    assertThat(alarms(AlarmRequest.newBuilder())).isEqualTo(raised);
    AlarmRequest.Builder disarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
            .setMemberID(raised.get(0).getMemberID())
            .setAlarm(raised.get(0).getAlarm());
    assertThat(alarms(disarm)).isEqualTo(raised);
    cluster.put("a", "after", 64);
  }

  private List<AlarmMember> alarms(AlarmRequest.Builder request) {
    return cluster
        .call("a", "Maintenance/Alarm", request.build(), AlarmResponse.getDefaultInstance())
        .getAlarmsList();
  }

  /** Holds the copy after its first step, where it measures the free space again. */
  private CompletableFuture<Void> defragmentAndPause() {
    AtomicInteger asked = new AtomicInteger();
    member()
        .overrideStandbySpace(real -> {
          if (asked.incrementAndGet() == 2) {
            paused.complete(null);
            resumed.join();
          }
          return real;
        });
    CompletableFuture<Void> call =
        CompletableFuture.runAsync(this::defragment, task -> new Thread(task).start());
    until(paused::isDone);
    return call;
  }

  @Test
  void theFileShrinksAndKeepsHistoryAndLeasesAlsoAfterAKill() throws IOException {
    cluster.found("a");
    fragment();
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build();
    cluster.call("a", "Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance());
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("leased")).setLease(7).build();
    cluster.call("a", "KV/Put", put, PutResponse.getDefaultInstance());
    int hash = hash("a");

    defragment();

    assertThat(cluster.status("a").getDbSize()).isLessThan(MIB);
    assertThat(hash("a")).isEqualTo(hash);
    until(() -> engines().equals(List.of("engine-2")));
    assertThat(MetricsPage.get(cluster.clientPort("a"), "/metrics"))
        .contains("defrag_duration_seconds_count 1", "etcd_disk_defrag_inflight 0");
    cluster.put("a", "later");
    cluster.kill(member());
    cluster.start("a");
    assertThat(cluster.keys("a")).containsExactly("k", "later", "leased");
    LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(7).build();
    cluster.call("a", "Lease/LeaseRevoke", revoke, LeaseRevokeResponse.getDefaultInstance());
    assertThat(cluster.keys("a")).containsExactly("k", "later");
  }

  @Test
  void partlyEmptyPagesAreReclaimed() {
    cluster.found("a");
    int keys = 1_200;
    for (int first = 0; first < keys; first += 100) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int i = first; i < first + 100; i++) {
        puts.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(key(i))
            .setValue(ByteString.copyFrom(new byte[300]));
      }
      cluster.call("a", "KV/Txn", puts.build(), TxnResponse.getDefaultInstance());
    }
    // Compacting after each step lets the engine reuse the pages that become completely free.
    for (int first = 0; first < keys; first += 200) {
      TxnRequest.Builder deletes = TxnRequest.newBuilder();
      for (int i = first; i < first + 200; i += 2) {
        deletes.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(key(i));
      }
      compact(
          cluster
              .call("a", "KV/Txn", deletes.build(), TxnResponse.getDefaultInstance())
              .getHeader()
              .getRevision());
    }
    long inUseBefore = cluster.status("a").getDbSizeInUse();

    defragment();

    assertThat(cluster.status("a").getDbSize()).isLessThan(inUseBefore * 3 / 4);
    assertThat(cluster.keys("a")).hasSize(keys / 2);
  }

  /** So the copy and a large delete never have a large revision on the heap at the same time. */
  @Test
  void aLargeRevisionIsCopiedOnTheDeleteLoop() {
    cluster.found("a");
    fragment();
    for (int first = 0; first < 5_000; first += 100) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int i = first; i < first + 100; i++) {
        puts.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8("long/" + i + "x".repeat(1_000)));
      }
      cluster.call("a", "KV/Txn", puts.build(), TxnResponse.getDefaultInstance());
    }
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("long/"))
            .setRangeEnd(ByteString.copyFromUtf8("long0"))
            .build();
    cluster.call("a", "KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance());
    int hash = hash("a");
    AtomicBoolean stepOnDeleteLoop = new AtomicBoolean();
    member()
        .overrideStandbySpace(real -> {
          stepOnDeleteLoop.compareAndSet(false, member().core().apply().deleteLoop().isCurrent());
          return real;
        });

    defragment();

    assertThat(stepOnDeleteLoop).isTrue();
    assertThat(hash("a")).isEqualTo(hash);
  }

  @Test
  void aCompactStoreKeepsItsFile() throws IOException {
    cluster.found("a");
    fragment();
    defragment();
    until(() -> engines().equals(List.of("engine-2")));
    defragment();
    assertThat(engines()).containsExactly("engine-2");
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + (100_000 + number));
  }

  @Test
  void nothingKeepsTheReplacedEngine() {
    cluster.flags().put("preset", "registry");
    cluster.found("a");
    fragment();
    WeakReference<MvccEngine> replaced = new WeakReference<>(member().view().engine());
    defragment();
    until(() -> {
      ManagementFactory.getMemoryMXBean().gc();
      return replaced.refersTo(null);
    });
  }

  @Test
  void withoutSpaceItIsRefusedBeforeOrDuringTheCopy() throws IOException {
    cluster.found("a");
    fragment();
    for (IntPredicate isFull : List.<IntPredicate>of(asked -> true, asked -> asked > 1)) {
      AtomicInteger asked = new AtomicInteger();
      member().overrideStandbySpace(real -> isFull.test(asked.incrementAndGet()) ? 0 : real);
      assertThatThrownBy(this::defragment)
          .hasMessageContaining("not enough disk space: defragmentation");
      assertThat(engines()).containsExactly("engine-1");
      cluster.put("a", "later");
    }
    member().overrideStandbySpace(real -> real);
    defragment();
    assertThat(cluster.status("a").getDbSize()).isLessThan(MIB);
  }

  @Test
  void aLongReadOfTheOldStoreGoesOn() throws IOException {
    cluster.found("a");
    fragment();
    View before = member().view();
    PinRegistry pins = member().core().apply().pins();
    long deadlineNs = System.nanoTime() + (1L << 40);
    try (PinRegistry.Pin pin =
        pins.tryPin(before.engine(), before.revision(), "backup", deadlineNs)) {
      assertThat(pin).isNotNull();
      defragment();
      try (Snapshot snapshot = before.engine().snapshot()) {
        assertThat(snapshot.get(new byte[] {'k'}, before.revision(), true)).isNotNull();
      }
      assertThat(engines()).hasSize(2);
    }
    until(() -> engines().equals(List.of("engine-2")));
  }

  @Test
  void aDirectoryFromTheMiddleOfTheCopyOrOfTheChangeLosesNothing() throws IOException {
    cluster.found("a");
    fragment();
    int hash = hash("a");
    CompletableFuture<Void> call = defragmentAndPause();
    copy(directory.resolve("a"), directory.resolve("copying"));
    resumed.complete(null);
    call.join();
    cluster.stop("a");
    copy(directory.resolve("copying"), directory.resolve("changing"));
    Path changing = directory.resolve("changing/member");
    FileOps.deleteTree(changing.resolve("engine-2"));
    copy(directory.resolve("a/member/engine-2"), changing.resolve("engine-2"));
    Files.writeString(changing.resolve("INSTALL"), "engine-2 engine=lmdb\n");

    for (String crash : List.of("copying", "changing")) {
      FileOps.deleteTree(directory.resolve("a"));
      Files.move(directory.resolve(crash), directory.resolve("a"));
      cluster.start("a");
      assertThat(hash("a")).isEqualTo(hash);
      assertThat(engines()).containsExactly(crash.equals("copying") ? "engine-1" : "engine-2");
      cluster.stop("a");
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  @Test
  @Covers("O12")
  void aMemberServesWhileItDefragments() {
    cluster.found("a", "b", "c");
    cluster.lead("a");
    fragment();
    CompletableFuture<Void> call = defragmentAndPause();

    for (int i = 0; i < 100; i++) {
      cluster.put("a", "meanwhile" + i);
    }
    assertThat(cluster.keys("a")).hasSize(101);
    Future<Void> second =
        member().core().store().snapshots().rewriter().rewrite(member().core().loops().caller());
    resumed.complete(null);
    until(second::isComplete);
    assertThat(second.cause()).hasMessageContaining("is replacing its store");
    call.join();

    until(() -> cluster.keys("b").size() == 101);
    assertThat(hash("a")).isEqualTo(hash("b"));
    assertThat(cluster.status("a").getDbSize()).isLessThan(4 * MIB);
  }
}

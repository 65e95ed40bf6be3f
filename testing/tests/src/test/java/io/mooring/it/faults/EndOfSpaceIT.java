package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.RawClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The ends of space that the free space of one disk does not show: each is the alarm NOSPACE, which
 * deletes end. {@link FullDiskIT} has log and engine on one disk.
 */
class EndOfSpaceIT {

  private static final int MOST_MEBIBYTES = 1_100;
  private static final int SMALL_KEYS = 28_000;
  private static final int TXN_KEYS = 125;
  private static final long CALL_TIMEOUT_MS = 60_000;

  @TempDir Path temp;

  @Test
  @Covers({"S20", "F13"})
  @Tag("faults")
  void largeValuesDoNotFitTheScatteredPagesOfLmdb() throws Exception {
    Program program = onSmallDisk("m0", "200m", "lmdb");
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(program));
        RawClient client = clientOf(cluster)) {
      scatterFreePages(client);
      assertThat(fill(cluster, client)).isGreaterThan(10);
      deleteUntilPutsPass(cluster, client);
    }
  }

  @Test
  @Covers({"S20", "F13"})
  @Tag("faults")
  void aMemberWithAFullMapRestartsAndTakesDeletes() {
    Program program =
        Program.mooring("lmdb", "--engine-option=map-bytes=1GiB", Program.MANUAL_COMPACTION);
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(program))) {
      try (RawClient client = clientOf(cluster)) {
        assertThat(fill(cluster, client)).isGreaterThan(300);
      }
      cluster.process(0).awaitOutput("engine's maximum size");
      assertThat(cluster.output(0)).contains("engine's maximum size of 1024 MiB", "map-bytes");
      cluster.kill9(0);
      cluster.restart(0);
      cluster.awaitLeader();
      try (RawClient client = clientOf(cluster)) {
        deleteUntilPutsPass(cluster, client);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  @Covers({"S20", "F13"})
  @Tag("faults")
  void theDiskOfTheEngineFillsBesideThatOfTheLog(String engine) throws Exception {
    Program program = onSmallDisk("m0", "200m", engine);
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(program));
        RawClient client = clientOf(cluster)) {
      assertThat(fill(cluster, client)).isGreaterThan(10);
      deleteUntilPutsPass(cluster, client);
    }
  }

  /** The log since the memory engine's older file grows with the store; other engines need less. */
  @Test
  @Covers({"S20", "F13"})
  @Tag("gate")
  void theDiskOfTheLogFills() throws Exception {
    Program program = onSmallDisk("log", "100m", "memory");
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(program));
        RawClient client = clientOf(cluster)) {
      fill(cluster, client);
      cluster.process(0).awaitOutput("the disk is nearly full");
      deleteUntilPutsPass(cluster, client);
    }
  }

  /** Returns a member with a wal-dir, and with a small disk at one of its two directories. */
  private Program onSmallDisk(String directory, String size, String engine) throws Exception {
    Path disk = Files.createDirectory(temp.resolve(directory));
    assumeTrue(SmallDisk.canMount(disk), "no mounts of one's own here");
    Program member =
        Program.mooring(engine, "--wal-dir=" + temp.resolve("log/wal"), Program.MANUAL_COMPACTION);
    return new Program(engine, SmallDisk.around(disk, size, member.command()));
  }

  private static RawClient clientOf(ServerCluster cluster) {
    return new RawClient(cluster.clientPorts().get(0), CALL_TIMEOUT_MS);
  }

  /** Stores values that take a page each, and deletes every second one. */
  private static void scatterFreePages(RawClient client) {
    ByteString value = ByteString.copyFrom(new byte[3_000]);
    for (int first = 0; first < SMALL_KEYS; first += TXN_KEYS) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < first + TXN_KEYS; i++) {
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(smallKey(i)).setValue(value);
      }
      long revision = write(client, txn);
      if (first / TXN_KEYS % 16 == 15) {
        compact(client, revision);
      }
    }
    long revision = 0;
    for (int first = 0; first < SMALL_KEYS; first += 2 * TXN_KEYS) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < first + 2 * TXN_KEYS; i += 2) {
        txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(smallKey(i));
      }
      revision = write(client, txn);
      if (first / TXN_KEYS % 16 == 0) {
        compact(client, revision);
      }
    }
    compact(client, revision);
  }

  private static ByteString smallKey(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "small/%06d", number));
  }

  private static long write(RawClient client, TxnRequest.Builder txn) {
    TxnResponse none = TxnResponse.getDefaultInstance();
    return client.call("etcdserverpb.KV/Txn", txn.build(), none).value().getHeader().getRevision();
  }

  /** Puts mebibytes until the alarm refuses one; returns how many are stored. */
  private static int fill(ServerCluster cluster, RawClient client) {
    int stored = 0;
    Status status = Status.OK;
    while (status.isOk() && stored < MOST_MEBIBYTES) {
      status = SmallDisk.putMebibyte(client, stored++);
    }
    assertThat(status.getDescription()).as(cluster::outputs).endsWith("database space exceeded");
    return stored - 1;
  }

  private static void deleteUntilPutsPass(ServerCluster cluster, RawClient client) {
    DeleteRangeRequest mebibytes =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .build();
    DeleteRangeResponse deleted =
        client
            .call(
                "etcdserverpb.KV/DeleteRange", mebibytes, DeleteRangeResponse.getDefaultInstance())
            .value();
    compact(client, deleted.getHeader().getRevision());
    until(() -> SmallDisk.putMebibyte(client, 0).isOk() || !cluster.isAlive(0));
    assertThat(cluster.isAlive(0)).as(cluster::outputs).isTrue();
  }

  private static void compact(RawClient client, long revision) {
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    client
        .call("etcdserverpb.KV/Compact", request, CompactionResponse.getDefaultInstance())
        .value();
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofSeconds(90)).pollInSameThread().until(condition);
  }
}

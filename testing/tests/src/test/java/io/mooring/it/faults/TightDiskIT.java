package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.RawClient;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Members whose disks hold their state, but neither its tombstones nor a second state. The tests
 * mount disks of their own, and are skipped where Linux does not allow that.
 */
@Tag("faults")
class TightDiskIT {

  private static final int MOST_KEYS = 400_000;
  private static final int SNAPSHOT_KEYS = 20_000;
  private static final int KEY_BYTES = 1_000;
  private static final int TXN_KEYS = 125;
  private static final long SEGMENT_BYTES = 16 << 20;
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final Pattern ADVICE = Pattern.compile("delete at most (\\d+) keys at a time");

  @TempDir Path temp;

  // Numbers of keys.
  private int stored;
  private int deleted;

  @ParameterizedTest
  @CsvSource({"lmdb, inline", "lmdb, separate", "rocksdb, inline", "rocksdb, separate", "memory,"})
  @Covers({"S20", "F13"})
  void theAdviceOfARefusedDeleteEndsTheAlarm(String engine, String layout) throws Exception {
    String[] flags =
        layout == null ? new String[0] : new String[] {"--engine-option=value-layout=" + layout};
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(onSmallDisk(0, engine, flags)));
        RawClient client = new RawClient(cluster.clientPorts().get(0))) {
      assertThat(putKeys(client, MOST_KEYS).getDescription()).endsWith("database space exceeded");
      assertThat(deleteBelow(client, stored).status().getDescription()).containsPattern(ADVICE);

      until(() -> followAdvice(client) || !cluster.isAlive(0));
      assertThat(cluster.isAlive(0)).as(cluster.output(0)).isTrue();
      until(() -> SmallDisk.putMebibyte(client, 0).isOk());
    }
  }

  /** The keys of a range are scattered over the history, so that small deletes free no pages. */
  @ParameterizedTest
  @CsvSource({
    "lmdb, inline",
    "lmdb, separate",
    "rocksdb, inline",
    "rocksdb, separate",
    "lmdb, auto",
    "rocksdb, auto",
    "memory,"
  })
  @Covers({"S20", "F13"})
  void scatteredKeysAreGoneAfterAFewRounds(String engine, String layout) throws Exception {
    new ScatteredKeys(temp, engine, layout, "260m").fillAndFollowTheAdvice();
  }

  /** Deletes as many keys as the member takes, and compacts; returns whether all are gone. */
  private boolean followAdvice(RawClient client) {
    RawClient.Reply<DeleteRangeResponse> reply = deleteBelow(client, stored);
    Matcher advice = ADVICE.matcher(String.valueOf(reply.status().getDescription()));
    if (advice.find()) {
      reply = deleteBelow(client, deleted + Integer.parseInt(advice.group(1)));
    }
    if (reply.ok()) {
      deleted += Math.toIntExact(reply.value().getDeleted());
      compact(client, reply.value().getHeader().getRevision());
    }
    return deleted == stored;
  }

  @Test
  @Covers({"R24", "F13"})
  void aMemberWithoutSpaceForASnapshotStaysBehindAndStopsNoWrites() throws Exception {
    Program roomy = Program.mooring("memory", "--max-held-log-bytes=0", Program.MANUAL_COMPACTION);
    List<Program> programs = List.of(roomy, roomy, onSmallDisk(2, "lmdb"));
    try (ServerCluster cluster = ServerCluster.start(temp, programs);
        RawClient client = new RawClient(cluster.clientPorts().get(0))) {
      awaitSettledLog(cluster, 2, client);
      Path other = leaveFree(cluster, 2, 90);
      cluster.pause(2);
      cluster.awaitLeaderAmong(0, 1);
      until(() -> SmallDisk.putMebibyte(client, 0).isOk());
      assertThat(putKeys(client, SNAPSHOT_KEYS)).isEqualTo(Status.OK);
      for (int i = 0; i < 70; i++) { // more than the leader keeps in memory
        assertThat(SmallDisk.putMebibyte(client, 0)).isEqualTo(Status.OK);
      }
      compact(client, status(cluster, 0).getHeader().getRevision());
      cluster.resume(2);

      awaitOutput(cluster, "it does not fit alongside this member's current state");
      awaitOutput(cluster, ": free at least ");
      assertThat(SmallDisk.putMebibyte(client, 0)).isEqualTo(Status.OK);

      Files.delete(other);
      long index = status(cluster, 0).getRaftAppliedIndex();
      until(() -> status(cluster, 2).getRaftAppliedIndex() >= index);
      assertThat(cluster.output(2)).doesNotContain("NOSPACE");
    }
  }

  private Program onSmallDisk(int member, String engine, String... flags) throws Exception {
    Path disk = Files.createDirectory(temp.resolve("m" + member));
    assumeTrue(SmallDisk.canMount(disk), "no mounts of one's own here");
    List<String> command = new ArrayList<>(Program.mooring(engine, flags).command());
    command.add(Program.MANUAL_COMPACTION);
    return new Program(engine, SmallDisk.around(disk, "320m", command));
  }

  /** Waits until a log has left its small first segment, and has allocated the third one. */
  private void awaitSettledLog(ServerCluster cluster, int member, RawClient client) {
    for (int i = 0; i < 3; i++) {
      until(() -> SmallDisk.putMebibyte(client, 0).isOk());
    }
    File log = diskOf(cluster, member).resolve("member/log").toFile();
    until(() ->
        log.list((in, name) -> name.endsWith(".seg")).length > 1
            && Stream.of(log.listFiles((in, name) -> name.startsWith("prepared-")))
                .anyMatch(next -> next.length() == SEGMENT_BYTES));
  }

  private Path diskOf(ServerCluster cluster, int member) {
    return Path.of("/proc/" + cluster.process(member).pid() + "/root" + temp.resolve("m" + member));
  }

  /** Fills the disk of a member with the file of another program, and returns that file. */
  private Path leaveFree(ServerCluster cluster, int member, long mebibytes) throws IOException {
    Path disk = diskOf(cluster, member);
    Path file = disk.resolve("other");
    byte[] mebibyte = new byte[1 << 20];
    try (OutputStream out = Files.newOutputStream(file)) {
      while (disk.toFile().getUsableSpace() > mebibytes << 20) {
        out.write(mebibyte);
      }
    }
    return file;
  }

  /** Puts long keys until one is refused. They are random, because engines compress. */
  private Status putKeys(RawClient client, int count) {
    Random random = new Random(1);
    byte[] tail = new byte[KEY_BYTES];
    for (; stored < count; stored += TXN_KEYS) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = stored; i < stored + TXN_KEYS; i++) {
        random.nextBytes(tail);
        ByteString key = prefix(i).concat(ByteString.copyFrom(tail));
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key)));
      }
      Status status =
          client
              .call("etcdserverpb.KV/Txn", txn.build(), TxnResponse.getDefaultInstance())
              .status();
      if (!status.isOk()) {
        return status;
      }
    }
    return Status.OK;
  }

  private static ByteString prefix(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "/%08d", number));
  }

  private static RawClient.Reply<DeleteRangeResponse> deleteBelow(RawClient client, int number) {
    return client.call(
        "etcdserverpb.KV/DeleteRange",
        DeleteRangeRequest.newBuilder().setKey(prefix(0)).setRangeEnd(prefix(number)).build(),
        DeleteRangeResponse.getDefaultInstance());
  }

  private static void compact(RawClient client, long revision) {
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    client
        .call("etcdserverpb.KV/Compact", request, CompactionResponse.getDefaultInstance())
        .value();
  }

  private static StatusResponse status(ServerCluster cluster, int member) {
    return Objects.requireNonNull(cluster.status(member), "the member does not answer");
  }

  private static void awaitOutput(ServerCluster cluster, String text) {
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(cluster.output(2)).as(cluster::outputs).contains(text));
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(LIMIT).pollInSameThread().until(condition);
  }
}

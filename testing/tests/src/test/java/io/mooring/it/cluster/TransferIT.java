package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members, each on a different engine, that were down until no other member kept the log entries
 * they need; here members keep only those in memory. The leader must send them a snapshot, and the
 * test kills members while it is sent.
 */
@Tag("faults")
class TransferIT {

  private static final long CALL_TIMEOUT_MS = 10_000;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** Log messages of a member that receives a snapshot, in this order. */
  private static final List<String> MOMENTS =
      List.of(
          "receiving a Raft snapshot", "loading the Raft snapshot", "installed the Raft snapshot");

  private static final String SENDING = "sending the Raft snapshot";

  private static final String NO_HELD_LOG = "--max-held-log-bytes=0";

  @TempDir Path temp;
  private long revision;

  @Test
  @Covers({"F5", "F11", "F12", "R24"})
  void memberThatMissedTooManyEntriesReceivesASnapshot() {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mixed(NO_HELD_LOG))) {
      int leader = cluster.awaitLeader();
      int away = (leader + 1) % 3;
      put(cluster, leader, "before", 10);
      cluster.kill9(away);
      fill(cluster, leader);
      for (String moment : MOMENTS) {
        cluster.restart(away);
        awaitOutput(cluster, away, moment);
        cluster.kill9(away);
      }

      // The member may have installed the snapshot by now. To need another one, it must again miss
      // more entries than the log keeps.
      fill(cluster, leader);

      // The sender is killed too. The next leader then sends a snapshot of its own.
      int sender = restartAndAwaitSender(cluster, away);
      cluster.kill9(sender);
      int next = cluster.awaitLeader();
      assertSame(cluster, next, away);
      cluster.restart(sender);
      assertSame(cluster, next, sender);

      beginWithNothing(cluster, away);
    }
  }

  /** The rate makes a transfer last for some seconds. */
  @Test
  @Covers("F12")
  void theNextLeaderSendsASnapshotWhenTheFirstSenderIsCutOff() {
    List<Program> programs = Program.mixed(NO_HELD_LOG, "--snapshot-send-rate-bytes=1048576");
    try (ServerCluster cluster = ServerCluster.start(temp, programs)) {
      int leader = cluster.awaitLeader();
      int away = (leader + 1) % 3;
      int next = (leader + 2) % 3;
      cluster.kill9(away);
      fill(cluster, leader);
      cluster.restart(away);
      awaitOutput(cluster, away, MOMENTS.get(0));
      cluster.net().isolate(leader);
      assertThat(cluster.output(away)).doesNotContain(MOMENTS.get(2));

      awaitOutput(cluster, next, SENDING);
      awaitOutput(cluster, away, MOMENTS.get(2));
      assertSame(cluster, next, away);
      // The rest of the first snapshot arrives now.
      cluster.net().heal(true);
      assertSame(cluster, leader, away);
      assertThat(count(cluster, away, MOMENTS.get(2))).isOne();
    }
  }

  /** Returns the member that begins to send a snapshot. Either of the others may lead by now. */
  private static int restartAndAwaitSender(ServerCluster cluster, int away) {
    Map<Integer, Integer> sentBefore = new HashMap<>();
    for (int other : List.of((away + 1) % 3, (away + 2) % 3)) {
      sentBefore.put(other, count(cluster, other, SENDING));
    }
    cluster.restart(away);
    return Awaitility.await(SENDING)
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(2))
        .until(
            () ->
                sentBefore.keySet().stream()
                    .filter(other -> count(cluster, other, SENDING) > sentBefore.get(other))
                    .findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** A member that has lost all its data rejoins under a new id. */
  private void beginWithNothing(ServerCluster cluster, int but) {
    int leader = cluster.awaitLeader();
    int other = IntStream.range(0, 3).filter(i -> i != leader && i != but).findFirst().orElse(but);
    long id = cluster.memberId(other);
    cluster.kill9(other);
    cluster.wipe(other);
    cluster.remove(leader, id);
    cluster.announce(leader, other);
    fill(cluster, leader);
    cluster.restart(other);
    awaitOutput(cluster, other, "installed the Raft snapshot");
    assertSame(cluster, leader, other);
    cluster.kill9(other);
    put(cluster, leader, "last", 10);
    cluster.restart(other);
    assertSame(cluster, leader, other);
  }

  private static int count(ServerCluster cluster, int member, String text) {
    return cluster.output(member).split(text, -1).length - 1;
  }

  private void fill(ServerCluster cluster, int through) {
    for (int i = 0; i < Puts.LARGE_VALUES; i++) {
      put(cluster, through, "key" + i % 7, Puts.LARGE_VALUE_BYTES);
    }
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision - 3).build();
    try (RawClient client = client(cluster, through)) {
      Reply<CompactionResponse> reply =
          client.call("etcdserverpb.KV/Compact", request, CompactionResponse.getDefaultInstance());
      assertThat(reply.ok()).as("%s", reply.status()).isTrue();
    }
  }

  private static void awaitOutput(ServerCluster cluster, int member, String text) {
    Awaitility.await(text)
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(2))
        .until(() -> cluster.output(member), output -> output.contains(text));
  }

  private void put(ServerCluster cluster, int member, String key, int bytes) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[bytes]))
            .build();
    try (RawClient client = client(cluster, member)) {
      Reply<PutResponse> reply =
          client.call("etcdserverpb.KV/Put", request, PutResponse.getDefaultInstance());
      assertThat(reply.ok()).as("put %s: %s", key, reply.status()).isTrue();
      revision = reply.value().getHeader().getRevision();
    }
  }

  /** Asserts that linearizable reads on two members return the same keys at the same revision. */
  private void assertSame(ServerCluster cluster, int one, int other) {
    RangeResponse there = all(cluster, other, Reply::ok);
    RangeResponse here = all(cluster, one, Reply::ok);
    assertThat(here.getHeader().getRevision()).isEqualTo(revision);
    assertThat(there.getHeader().getRevision()).isEqualTo(revision);
    assertThat(there.getKvsList()).isEqualTo(here.getKvsList());
  }

  private static RangeResponse all(
      ServerCluster cluster, int member, Predicate<Reply<RangeResponse>> good) {
    return MemberReads.ask(
        cluster.clientPorts().get(member),
        CALL_TIMEOUT_MS,
        LIMIT,
        MemberReads.all().setKeysOnly(true),
        good);
  }

  private static RawClient client(ServerCluster cluster, int member) {
    return new RawClient(cluster.clientPorts().get(member), CALL_TIMEOUT_MS);
  }
}

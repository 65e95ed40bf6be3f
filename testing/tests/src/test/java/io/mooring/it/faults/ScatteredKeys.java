package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.RawClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/** Fills a small disk in a scattered order of keys, and takes the manual's way out. */
final class ScatteredKeys {

  private static final int MOST_ROUNDS = 8;
  private static final int MOST_KEYS = 500_000;
  private static final Pattern ADVICE = Pattern.compile("delete at most (\\d+) keys at a time");

  private final Path directory;
  private final Program program;
  private final List<String> keys = new ArrayList<>();
  private int deleted;
  private int rounds;

  ScatteredKeys(Path directory, String engine, String layout, String diskSize) throws Exception {
    this.directory = directory;
    Path disk = Files.createDirectory(directory.resolve("m0"));
    assumeTrue(SmallDisk.canMount(disk), "no mounts of one's own here");
    Program member =
        layout == null
            ? Program.mooring(engine, Program.MANUAL_COMPACTION)
            : Program.mooring(
                engine, "--engine-option=value-layout=" + layout, Program.MANUAL_COMPACTION);
    program = new Program(engine, SmallDisk.around(disk, diskSize, member.command()));
  }

  void fillAndFollowTheAdvice() {
    try (ServerCluster cluster = ServerCluster.start(directory, List.of(program));
        RawClient client = new RawClient(cluster.clientPorts().get(0))) {
      fill(client);
      keys.sort(null);
      until(() -> {
        deleteAndCompact(client);
        assertThat(rounds).as(cluster::outputs).isLessThanOrEqualTo(MOST_ROUNDS);
        return deleted == keys.size();
      });
      until(() -> SmallDisk.putMebibyte(client, 0).isOk());
    }
  }

  private void fill(RawClient client) {
    Random random = new Random(1);
    byte[] value = new byte[700];
    while (true) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      List<String> added = new ArrayList<>();
      for (int i = 0; i < 128; i++) {
        added.add(String.format(Locale.ROOT, "/k/%016x", random.nextLong()));
        random.nextBytes(value);
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8(added.get(i)))
            .setValue(ByteString.copyFrom(value));
      }
      var reply = client.call("etcdserverpb.KV/Txn", txn.build(), TxnResponse.getDefaultInstance());
      if (!reply.ok()) {
        assertThat(reply.status().getDescription()).endsWith("database space exceeded");
        return;
      }
      keys.addAll(added);
      assertThat(keys.size()).isLessThan(MOST_KEYS);
    }
  }

  private void deleteAndCompact(RawClient client) {
    var reply = deleteBelow(client, "/k0");
    Matcher advice = ADVICE.matcher(String.valueOf(reply.status().getDescription()));
    if (advice.find()) {
      reply = deleteBelow(client, keys.get(deleted + Integer.parseInt(advice.group(1))));
    }
    if (reply.ok()) {
      rounds++;
      deleted += Math.toIntExact(reply.value().getDeleted());
      CompactionRequest.Builder compact =
          CompactionRequest.newBuilder()
              .setRevision(reply.value().getHeader().getRevision())
              .setPhysical(true);
      client.call(
          "etcdserverpb.KV/Compact", compact.build(), CompactionResponse.getDefaultInstance());
    }
  }

  private static RawClient.Reply<DeleteRangeResponse> deleteBelow(RawClient client, String end) {
    DeleteRangeRequest.Builder request =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/k/"))
            .setRangeEnd(ByteString.copyFromUtf8(end));
    return client.call(
        "etcdserverpb.KV/DeleteRange", request.build(), DeleteRangeResponse.getDefaultInstance());
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .pollInSameThread()
        .until(condition);
  }
}

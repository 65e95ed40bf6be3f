package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.testing.Calls;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Starts members with a given heap, and fills and empties their stores of numbered keys. */
final class Stores {

  static final String NO_SPACE = "etcdserver: mvcc: database space exceeded";
  static final int TXN_KEYS = 100;
  static final int TIMEOUT_MS = 120_000;

  private Stores() {}

  static ServerProcess launch(Path data, String engine, int heapMebibytes, String... flags) {
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(program(engine, heapMebibytes, flags).command());
    command.addAll(
        List.of(
            "--data-dir=" + data,
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort())));
    return ServerProcess.run(command, Map.of(), port);
  }

  /**
   * It has the launcher's collector, which leaves less of the heap than others. Unless the flags
   * say otherwise, only the test compacts it.
   */
  static Program program(String engine, int heapMebibytes, String... flags) {
    Stream<String> all = Stream.concat(Stream.of(Program.MANUAL_COMPACTION), Stream.of(flags));
    return Program.mooring(engine, all.toArray(String[]::new))
        .withJvmFlags("-XX:-UseSerialGC", "-XX:+UseParallelGC", "-Xmx" + heapMebibytes + "m");
  }

  static ServerProcess start(Path data, String engine, int heapMebibytes, String... flags) {
    return launch(data, engine, heapMebibytes, flags).whenReady("ready to serve client requests");
  }

  static RawClient connect(ServerProcess member) {
    return new RawClient(member.clientPort(), TIMEOUT_MS);
  }

  static ConditionFactory await() {
    return Awaitility.await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMillis(TIMEOUT_MS));
  }

  /** Keys have 400 bytes, so that few of them make a large delete. */
  static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "/k/%0397d", number));
  }

  /** Puts keys until the store is full or has so many, and returns their number. */
  static int fill(RawClient client, int maxKeys, int valueBytes) {
    for (int first = 0; first < maxKeys; first += TXN_KEYS) {
      RawClient.Reply<TxnResponse> reply = putKeys(client, first, valueBytes);
      if (!reply.ok()) {
        assertThat(reply.status().getDescription()).isEqualTo(NO_SPACE);
        return first;
      }
    }
    return maxKeys;
  }

  /** Puts {@link #TXN_KEYS} keys in one transaction. */
  static RawClient.Reply<TxnResponse> putKeys(RawClient client, int first, int valueBytes) {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = first; i < first + TXN_KEYS; i++) {
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(key(i)).setValue(value);
    }
    return client.call("etcdserverpb.KV/Txn", txn.build(), TxnResponse.getDefaultInstance());
  }

  static long count(RawClient client) {
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(key(0))
            .setRangeEnd(key(Integer.MAX_VALUE))
            .setCountOnly(true)
            .build();
    return client
        .call("etcdserverpb.KV/Range", all, RangeResponse.getDefaultInstance())
        .value()
        .getCount();
  }

  static RawClient.Reply<DeleteRangeResponse> deleteBelow(RawClient client, int end) {
    DeleteRangeRequest range =
        DeleteRangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(end)).build();
    return client.call(
        "etcdserverpb.KV/DeleteRange", range, DeleteRangeResponse.getDefaultInstance());
  }

  static void deleteAndCompact(RawClient client, int end) {
    compact(client, deleteBelow(client, end).value().getHeader().getRevision()).value();
  }

  static RawClient.Reply<CompactionResponse> compact(RawClient client, long revision) {
    CompactionRequest compact =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    return client.call("etcdserverpb.KV/Compact", compact, CompactionResponse.getDefaultInstance());
  }

  static void awaitWrites(RawClient client) {
    await().until(() -> Calls.put(client, "probe", "").ok());
  }

  static void awaitNoSpace(RawClient client) {
    await().until(() -> NO_SPACE.equals(Calls.put(client, "probe", "").status().getDescription()));
  }
}

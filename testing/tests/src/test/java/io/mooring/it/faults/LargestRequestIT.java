package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Covers;
import io.mooring.config.NodeConfig;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A key and a value of the largest size that the flags allow survive a restart. */
@Tag("capacity")
class LargestRequestIT {

  private static final int MAX_REQUEST_BYTES = NodeConfig.Limits.MAX_REQUEST_BYTES;

  /** Leaves space for the other fields of a request or a reply. */
  private static final int LARGE_BYTES = MAX_REQUEST_BYTES - 256;

  private static final long CALL_TIMEOUT_MS = 120_000;

  @TempDir Path temp;

  private final int clientPort = Tools.freePort();
  private final int peerPort = Tools.freePort();

  @ParameterizedTest
  @CsvSource({"lmdb, 1g", "rocksdb, 1g", "memory, 2g"})
  @Covers("S15")
  void areStoredListedAndDeleted(String engine, String heap) {
    byte[] random = new byte[LARGE_BYTES - 1];
    new Random(1).nextBytes(random);
    ByteString large = text("k").concat(ByteString.copyFrom(random));
    withMember(
        engine,
        heap,
        client -> {
          put(client, large, text("small"));
          put(client, text("v"), large);
          compact(client, put(client, text("z"), text("last")));
        });
    withMember(
        engine,
        heap,
        client -> {
          // Not isEqualTo, whose failure would print them.
          assertThat(only(client, "k", "l").getKey().equals(large)).as("the key").isTrue();
          assertThat(only(client, "v", "w").getValue().equals(large)).as("the value").isTrue();
          assertThat(delete(client, "k", "w")).isEqualTo(2);
          compact(client, put(client, text("z"), text("again")));
          assertThat(only(client, "a", "~").getKey()).isEqualTo(text("z"));
        });
  }

  @Test
  void areRefusedByAMemberWhoseHeapIsTooSmall() {
    ByteString large = ByteString.copyFrom(new byte[LARGE_BYTES]);
    withMember(
        "lmdb",
        "256m",
        client -> {
          assertThatThrownBy(() -> put(client, text("v"), large))
              .hasMessageContainingAll("too large for this member's heap", "-Xmx");
          put(client, text("v"), large.substring(0, 30 << 20));
        });
  }

  /** Starts the member, uses it, and kills it. */
  private void withMember(String engine, String heap, Consumer<RawClient> use) {
    try (ServerProcess server = start(engine, heap);
        RawClient client = new RawClient(clientPort, CALL_TIMEOUT_MS)) {
      assertThatCode(() -> use.accept(client)).as(server::output).doesNotThrowAnyException();
      server.kill9();
    }
  }

  private ServerProcess start(String engine, String heap) {
    List<String> command =
        Program.mooring(
                engine,
                "--data-dir=" + temp.resolve("data"),
                "--listen-client-urls=" + ServerProcess.url(clientPort),
                "--advertise-client-urls=" + ServerProcess.url(clientPort),
                "--listen-peer-urls=" + ServerProcess.url(peerPort),
                "--max-request-bytes=" + MAX_REQUEST_BYTES,
                Program.MANUAL_COMPACTION,
                "--election-timeout=50000") // the timeout of a request is twice that
            .withJvmFlags("-Xmx" + heap)
            .command();
    return ServerProcess.run(command, Map.of(), clientPort)
        .whenReady("ready to serve client requests");
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static long put(RawClient client, ByteString key, ByteString value) {
    PutRequest put = PutRequest.newBuilder().setKey(key).setValue(value).build();
    PutResponse none = PutResponse.getDefaultInstance();
    return client.call("etcdserverpb.KV/Put", put, none).value().getHeader().getRevision();
  }

  private static long delete(RawClient client, String from, String to) {
    DeleteRangeRequest range =
        DeleteRangeRequest.newBuilder().setKey(text(from)).setRangeEnd(text(to)).build();
    DeleteRangeResponse none = DeleteRangeResponse.getDefaultInstance();
    return client.call("etcdserverpb.KV/DeleteRange", range, none).value().getDeleted();
  }

  private static KeyValue only(RawClient client, String from, String to) {
    RangeRequest range = RangeRequest.newBuilder().setKey(text(from)).setRangeEnd(text(to)).build();
    RangeResponse found =
        client.call("etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance()).value();
    assertThat(found.getKvsCount()).isEqualTo(1);
    return found.getKvs(0);
  }

  private static void compact(RawClient client, long revision) {
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    client
        .call("etcdserverpb.KV/Compact", request, CompactionResponse.getDefaultInstance())
        .value();
  }
}

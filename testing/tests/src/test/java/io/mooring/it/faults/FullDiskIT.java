package io.mooring.it.faults;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Program;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A member on a small disk refuses puts before the disk is full, and serves them again after a
 * clean-up. If another program takes the last space, its last message says so. The test mounts a
 * disk of its own, and is skipped where Linux does not allow that.
 */
@Tag("faults")
class FullDiskIT {

  private static final int VALUE_BYTES = 1 << 20;
  private static final int MOST_VALUES = 400;
  private static final Duration LIMIT = Duration.ofSeconds(20);

  @TempDir Path temp;

  @ParameterizedTest
  @CsvSource({"lmdb, 150m", "rocksdb, 300m", "memory, 150m"})
  @Covers({"M12", "S20", "F13"})
  void refusesPutsUntilThereIsRoomAndReportsAFullDisk(String engine, String size) throws Exception {
    Path disk = Files.createDirectory(temp.resolve("disk"));
    assumeTrue(SmallDisk.canMount(disk), "no mounts of one's own here");
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(Program.MANUAL_COMPACTION);
    command.addAll(
        List.of(
            "--data-dir=" + disk.resolve("data"),
            "--storage-engine=" + engine,
            "--log-format=console",
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort())));
    try (ServerProcess server =
        ServerProcess.run(SmallDisk.around(disk, size, command), Map.of(), port)) {
      server.awaitOutput("ready to serve client requests");
      try (RawClient client = new RawClient(port)) {
        for (int round = 0; round < 2; round++) {
          // After a clean-up, the engine gives back the space little by little.
          Awaitility.await()
              .atMost(LIMIT)
              .untilAsserted(() ->
                  assertThat(fill(client)).as(server.output()).isBetween(10, MOST_VALUES - 1));
          server.awaitOutput("the disk is nearly full");
          cleanUp(client);
          Awaitility.await()
              .atMost(LIMIT)
              .untilAsserted(() ->
                  assertThat(SmallDisk.putMebibyte(client, 0))
                      .as(server.output())
                      .isEqualTo(Status.OK));
        }
        writeToLog(client, Path.of("/proc/" + server.pid() + "/root" + disk.resolve("other")));
      }
      assertThat(server.awaitEnd()).as(server.output()).isEqualTo(2);
      List<String> lines = server.output().strip().lines().toList();
      assertThat(lines.get(lines.size() - 1))
          .as(server.output())
          .contains("ERROR", "stopping member after a fatal error: ", "No space left on device")
          .doesNotContain("EIO", "Exception");
    }
  }

  /** {@link TightDiskIT} has the other engines, on a larger disk. */
  @ParameterizedTest
  @CsvSource({"inline", "separate", "auto"})
  @Covers({"S20", "F13"})
  void theAlarmEndsThoughTheFileOfLmdbNeverShrinks(String layout) throws Exception {
    new ScatteredKeys(temp, "lmdb", layout, "150m").fillAndFollowTheAdvice();
  }

  /** Puts values until there is no space for them; returns the number of stored values. */
  private static int fill(RawClient client) {
    for (int i = 0; i < MOST_VALUES; i++) {
      Status status = SmallDisk.putMebibyte(client, i);
      if (!status.isOk()) {
        assertThat(status.getDescription()).isEqualTo("etcdserver: mvcc: database space exceeded");
        return i;
      }
    }
    return MOST_VALUES;
  }

  private static void cleanUp(RawClient client) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    long revision = delete(client, all, all).value().getHeader().getRevision();
    CompactionRequest compact =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    assertThat(
            client
                .call("etcdserverpb.KV/Compact", compact, CompactionResponse.getDefaultInstance())
                .status())
        .isEqualTo(Status.OK);
  }

  private static RawClient.Reply<DeleteRangeResponse> delete(
      RawClient client, ByteString from, ByteString to) {
    return client.call(
        "etcdserverpb.KV/DeleteRange",
        DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(to).build(),
        DeleteRangeResponse.getDefaultInstance());
  }

  private static void takeAllSpace(Path file) throws IOException {
    try (OutputStream out = Files.newOutputStream(file, CREATE, APPEND)) {
      byte[] some = new byte[4096];
      while (true) {
        out.write(some);
      }
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("No space left on device");
    }
  }

  /**
   * Deletes of absent keys are still accepted. The log has no room for them in the end, because
   * another program takes the space of each segment that it gives up.
   */
  private static void writeToLog(RawClient client, Path other) throws IOException {
    ByteString absent = ByteString.copyFrom(new byte[VALUE_BYTES]);
    int writes = 0;
    do {
      takeAllSpace(other);
    } while (++writes < MOST_VALUES && delete(client, absent, ByteString.EMPTY).ok());
  }
}

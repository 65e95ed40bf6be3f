package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.DefragmentResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.it.ServerProcess;
import io.mooring.it.SmallDisk;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The files of an engine under a whole member: what a refused start and a delete do to them. */
@Tag("faults")
class EngineFilesIT {

  private static final int TIMEOUT_MS = 60_000;
  private static final long MEBIBYTE = 1 << 20;

  @TempDir Path dataDir;

  private final int port = Tools.freePort();

  /**
   * The conformance kit tries each single file. Here the log does not reach back to the beginning,
   * so the member must refuse, and the engine's files are all that it has.
   */
  @ParameterizedTest
  @CsvSource({
    "lmdb, data.mdb",
    "rocksdb, CURRENT",
    "rocksdb, MANIFEST-*",
    "rocksdb, *.sst",
    "memory, *.snapshot"
  })
  void theDataIsWholeOnceMissingOrCutFilesArePutBack(
      String engine, String glob, @TempDir Path aside) throws IOException {
    int hash = fillUntilTheLogIsTruncated(engine);

    for (boolean cut : List.of(false, true)) {
      List<Path> files = engineFiles(glob);
      assertThat(files).isNotEmpty();
      for (Path file : files) {
        byte[] whole = Files.readAllBytes(Files.move(file, aside.resolve(file.getFileName())));
        if (cut) {
          Files.write(file, Arrays.copyOf(whole, whole.length / 2));
        }
      }
      for (int start = 0; start < 2; start++) {
        try (ServerProcess refused = ServerProcess.launch(dataDir, port, flags(engine))) {
          assertThat(refused.awaitEnd(120)).as(refused.output()).isEqualTo(1);
          assertThat(refused.output()).contains("data-dir: " + dataDir);
        }
      }
      for (Path file : files) {
        Files.deleteIfExists(file);
        Files.move(aside.resolve(file.getFileName()), file);
      }
      try (ServerProcess verify =
          ServerProcess.bare(Map.of(), List.of("verify", "--data-dir=" + dataDir))) {
        assertThat(verify.awaitEnd(120)).as(verify.output()).isZero();
        assertThat(verify.output()).contains("Cleared the corruption marker");
      }
    }
    try (ServerProcess member = ServerProcess.mooring(dataDir, port, flags(engine));
        RawClient client = new RawClient(member.clientPort(), TIMEOUT_MS)) {
      assertThat(hash(client)).isEqualTo(hash);
    }
  }

  /** Returns the hash of the store. */
  private int fillUntilTheLogIsTruncated(String engine) {
    try (ServerProcess member = ServerProcess.mooring(dataDir, port, flags(engine));
        RawClient client = new RawClient(port, TIMEOUT_MS)) {
      Path firstSegment = files(dataDir.resolve("member/log"), "*.seg").get(0);
      for (int i = 0; Files.exists(firstSegment); i++) {
        assertThat(i).as("mebibytes").isLessThan(500);
        put(client, i % 10);
        if (i % 20 == 19) {
          compact(client, status(client).getHeader().getRevision());
        }
      }
      int hash = hash(client);
      member.sigterm();
      member.awaitEnd();
      return hash;
    }
  }

  /** The shell spells the name, since this JVM may have a locale that cannot. */
  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs sh")
  void theDirectoryMayHaveAnEmojiInItsName(String engine) throws IOException {
    String script = "exec \"$@\" --data-dir \"$0/$(printf '\\360\\237\\232\\242')\"";
    List<String> command = new ArrayList<>(List.of("sh", "-c", script, dataDir.toString()));
    command.addAll(ServerProcess.javaCommand());
    command.addAll(List.of(flags(engine)));
    command.add("--listen-client-urls=" + ServerProcess.url(port));
    command.add("--advertise-client-urls=" + ServerProcess.url(port));
    command.add("--listen-peer-urls=" + ServerProcess.url(Tools.freePort()));
    for (int start = 1; start <= 2; start++) {
      try (ServerProcess member =
              ServerProcess.run(command, Map.of("LC_ALL", "C.UTF-8"), port)
                  .whenReady("ready to serve client requests");
          RawClient client = new RawClient(port, TIMEOUT_MS)) {
        put(client, start);
        assertThat(status(client).getHeader().getRevision()).isEqualTo(1 + start);
        member.sigterm();
        member.awaitEnd();
      }
    }
    try (Stream<Path> directories = Files.list(dataDir)) {
      assertThat(directories).as("no second directory of a garbled name").hasSize(1);
    }
  }

  @Test
  void rocksDbGivesBackWhatWasDeletedWhenItIsIdleOrAskedTo() {
    try (ServerProcess member = ServerProcess.mooring(dataDir, port, flags("rocksdb"));
        RawClient client = new RawClient(member.clientPort(), TIMEOUT_MS)) {
      putDeleteAndCompact(client);
      Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> engineBytes() < MEBIBYTE);

      putDeleteAndCompact(client);
      client
          .call(
              "etcdserverpb.Maintenance/Defragment",
              DefragmentRequest.getDefaultInstance(),
              DefragmentResponse.getDefaultInstance())
          .value();
      assertThat(status(client).getDbSize()).isLessThan(MEBIBYTE);
      assertThat(engineBytes()).isLessThan(MEBIBYTE);
    }
  }

  private void putDeleteAndCompact(RawClient client) {
    for (int i = 0; i < 40; i++) {
      put(client, i);
    }
    Awaitility.await().until(() -> engineBytes() > 20 * MEBIBYTE);
    ByteString all = ByteString.copyFrom(new byte[1]);
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder().setKey(all).setRangeEnd(all).build();
    DeleteRangeResponse deleted =
        client
            .call("etcdserverpb.KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance())
            .value();
    compact(client, deleted.getHeader().getRevision());
  }

  private static String[] flags(String engine) {
    return new String[] {"--storage-engine=" + engine, "--max-held-log-bytes=0"};
  }

  private static void put(RawClient client, int number) {
    assertThat(SmallDisk.putMebibyte(client, number).getCode()).isEqualTo(Status.Code.OK);
  }

  private static void compact(RawClient client, long revision) {
    CompactionRequest compact = CompactionRequest.newBuilder().setRevision(revision).build();
    client
        .call("etcdserverpb.KV/Compact", compact, CompactionResponse.getDefaultInstance())
        .value();
  }

  private static StatusResponse status(RawClient client) {
    return client
        .call(
            "etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance())
        .value();
  }

  private static int hash(RawClient client) {
    return client
        .call(
            "etcdserverpb.Maintenance/HashKV",
            HashKVRequest.getDefaultInstance(),
            HashKVResponse.getDefaultInstance())
        .value()
        .getHash();
  }

  private long engineBytes() {
    return engineFiles("*").stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private List<Path> engineFiles(String glob) {
    return files(dataDir.resolve("member/engine-1"), glob);
  }

  private static List<Path> files(Path directory, String glob) {
    PathMatcher matcher = directory.getFileSystem().getPathMatcher("glob:" + glob);
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> matcher.matches(file.getFileName())).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

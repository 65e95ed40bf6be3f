package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.backup.bolt.BoltFiles;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills {@code mooring snapshot restore} at moments from its start to its end. */
@Tag("gate")
class RestoreKillIT {

  private static final int KEYS = 20_000;
  private static final int KILLS = 4;
  private static final long LIMIT_SECONDS = 60;

  @TempDir Path directory;

  @Test
  void leavesNothingOrTheWhole() throws Exception {
    writeBackup();
    long startedNs = System.nanoTime();
    Process undisturbed = restore("whole");
    assertThat(undisturbed.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(undisturbed.exitValue()).isZero();
    long tookNs = System.nanoTime() - startedNs;

    for (int i = 1; i <= KILLS; i++) {
      Process killed = restore("data");
      boolean ended = killed.waitFor(tookNs * i / KILLS, TimeUnit.NANOSECONDS);
      killed.destroyForcibly().waitFor();
      Path data = directory.resolve("data");
      if (Files.exists(data)) {
        assertThat(keysOf(data)).as("keys after kill " + i).isEqualTo(KEYS);
        Files.move(data, directory.resolve("restored-" + i));
      } else {
        assertThat(ended).as("a restore that ended without a data directory").isFalse();
      }
    }
    // What the last one has left is no obstacle.
    assertThat(restore("data").waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(keysOf(directory.resolve("data"))).isEqualTo(KEYS);
  }

  private Process restore(String name) throws IOException {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(List.of("snapshot", "restore", "backup.db", "--skip-hash-check"));
    command.addAll(List.of("--data-dir", name, "--storage-engine", "lmdb"));
    return new ProcessBuilder(command)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("output").toFile())
        .start();
  }

  private static long keysOf(Path data) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    RangeRequest count =
        RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setCountOnly(true).build();
    try (TestNode node = TestNode.start(data, "lmdb");
        RawClient client = new RawClient(node.clientPort())) {
      return client
          .call("etcdserverpb.KV/Range", count, RangeResponse.getDefaultInstance())
          .value()
          .getCount();
    }
  }

  private void writeBackup() throws IOException {
    Map<byte[], byte[]> versions = new TreeMap<>(Arrays::compareUnsigned);
    for (int i = 0; i < KEYS; i++) {
      long revision = i + 2L;
      KeyValue version =
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8("key" + i))
              .setValue(ByteString.copyFrom(new byte[200]))
              .setCreateRevision(revision)
              .setModRevision(revision)
              .setVersion(1)
              .build();
      ByteBuffer key = ByteBuffer.allocate(17).putLong(revision).put((byte) '_').putLong(0);
      versions.put(key.array(), version.toByteArray());
    }
    Files.write(directory.resolve("backup.db"), BoltFiles.of(Map.of("key", versions)));
  }
}

package io.mooring.it.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.it.ServerProcess;
import io.mooring.it.SmallDisk;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mooring snapshot save --keep} on a disk that has no free byte. */
@Tag("gate")
class FullBackupDiskIT {

  /** Saves, adds an older copy, fills the disk, saves again, and lists what is left. */
  private static final String SCRIPT =
      """
      cd "$0" && "$@" || exit 1
      first=$(ls)
      cp "$first" "${first%-*-*}-20200101T000000Z-r1.db"
      cp "$first" "${first%-*-*}-20200102T000000Z-r1.db"
      mv "$first" "${first%-*-*}-20200103T000000Z-r1.db"
      cat /dev/zero >other 2>/dev/null
      "$@" || exit 1
      echo left: *
      """;

  @Test
  void theOldestBackupsMakeRoom(@TempDir Path directory) throws Exception {
    Path disk = Files.createDirectory(directory.resolve("backups"));
    assumeTrue(SmallDisk.canMount(disk), "SKIPPED no mounts of one's own here");
    try (TestNode node = TestNode.start(directory.resolve("data"), "memory");
        RawClient client = new RawClient(node.clientPort())) {
      assertThat(SmallDisk.putMebibyte(client, 1).isOk()).isTrue();
      List<String> command = new ArrayList<>(List.of("sh", "-c", SCRIPT, disk.toString()));
      command.addAll(ServerProcess.javaCommand());
      command.addAll(List.of("snapshot", "save", disk.toString(), "--keep=24"));
      command.add("--endpoints=127.0.0.1:" + node.clientPort());

      Process saves =
          new ProcessBuilder(SmallDisk.around(disk, "5m", command))
              .redirectErrorStream(true)
              .start();
      String output = new String(saves.getInputStream().readAllBytes(), UTF_8);

      assertThat(saves.waitFor()).as(output).isZero();
      assertThat(output).contains("for all retained backups");
      assertThat(output.substring(output.indexOf("left:")))
          .contains("20200103T000000Z-r1.db", "-r2.db", "other")
          .doesNotContain("20200101", ".part");
    }
  }
}

package io.mooring.it.damage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.it.ServerProcess;
import io.mooring.it.SmallDisk;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that checks works on a read-only mount, and changes nothing on a writable one. */
@Tag("gate")
@EnabledOnOs(value = OS.LINUX, disabledReason = "mounts a directory")
class ReadOnlyChecksIT {

  private static final String MOUNT =
      "mount --bind \"$0\" \"$0\" && mount -o remount,bind,ro \"$0\" && ! test -w \"$0\""
          + " && cd \"$0\" && exec \"$@\"";

  @TempDir Path disk;
  private final int port = Tools.freePort();
  private Path data;

  @BeforeEach
  void prepare() throws InterruptedException {
    assumeTrue(SmallDisk.canMount(disk), "no mounts of one's own here");
    data = disk.resolve("data");
  }

  /** The kill leaves entries that only the log has. A start would repair the other leftovers. */
  @ParameterizedTest
  @CsvSource({"lmdb, false", "rocksdb, true", "memory, false"})
  void aKilledMemberIsChecked(String engine, boolean walDir) throws IOException {
    String[] flags = {
      "--storage-engine=" + engine, "--wal-dir=" + (walDir ? disk.resolve("wal") : "")
    };
    for (int start = 0; start < 2; start++) {
      try (ServerProcess member = ServerProcess.mooring(data, port, flags);
          RawClient client = new RawClient(port)) {
        SmallDisk.putMebibyte(client, start);
        if (start == 0) {
          member.sigterm();
        } else {
          member.kill9();
        }
        member.awaitEnd();
      }
    }
    tearTheLog();
    Files.createDirectory(data.resolve("member/engine-9"));
    Files.writeString(data.resolve("member/engine-1/left.tmp"), "half");
    Files.writeString(data.resolve("member/log/prepared-99.tmp"), "half");

    assertOnlyReads("intact up to revision 3", "verify", "--data-dir=" + data);
    assertOnlyReads("No changes were made", "recover", "--data-dir=" + data);
  }

  @Test
  void settingsBackupsAndARevertAreShown() throws IOException {
    String endpoint = "--endpoints=" + ServerProcess.url(port);
    String backup = disk.resolve("backup.db").toString();
    try (ServerProcess member = ServerProcess.mooring(disk.resolve("elsewhere"), port);
        RawClient client = new RawClient(port)) {
      SmallDisk.putMebibyte(client, 1);
      run(List.of(), "snapshot", "save", backup, endpoint);
      assertThat(run(mount(), "revert", "k1", "--to-revision=1", "--delete-newer", endpoint))
          .contains("--apply");
      member.sigterm();
      member.awaitEnd();
    }
    assertOnlyReads("\"revision\":2", "snapshot", "status", backup, "--write-out=json");
    assertOnlyReads(
        "wal-dir",
        "config",
        "show",
        "--data-dir=" + data,
        "--wal-dir=" + disk.resolve("wal"),
        "--auto-tls",
        "--listen-metrics-urls=https://127.0.0.1:0",
        "--log-outputs=" + disk.resolve("logs/member.log"));
  }

  /** Writes bytes behind the last group, as a write that a crash has torn. */
  private void tearTheLog() throws IOException {
    Path last;
    try (Stream<Path> files = Files.list(data.resolve("member/log"))) {
      last = files.filter(it -> it.toString().endsWith(".seg")).max(Path::compareTo).orElseThrow();
    }
    byte[] content = Files.readAllBytes(last);
    int end = content.length;
    while (content[end - 1] == 0) {
      end--;
    }
    try (RandomAccessFile file = new RandomAccessFile(last.toFile(), "rw")) {
      file.seek(end + Long.BYTES);
      file.writeBytes("half of a group");
    }
  }

  private void assertOnlyReads(String output, String... arguments) throws IOException {
    Map<Path, Object> before = changeTimes();
    assertThat(run(List.of(), arguments)).contains(output);
    assertThat(changeTimes()).isEqualTo(before);
    assertThat(run(mount(), arguments)).contains(output);
  }

  /** That of a directory also shows a file that has come and gone. */
  private Map<Path, Object> changeTimes() throws IOException {
    Map<Path, Object> times = new TreeMap<>();
    try (Stream<Path> files = Files.walk(disk)) {
      for (Path file : files.toList()) {
        times.put(file, Files.getAttribute(file, "unix:ctime", LinkOption.NOFOLLOW_LINKS));
      }
    }
    return times;
  }

  private List<String> mount() {
    return List.of(
        "unshare", "--user", "--map-root-user", "--mount", "sh", "-c", MOUNT, disk.toString());
  }

  private static String run(List<String> wrapper, String... arguments) {
    List<String> command = new ArrayList<>(wrapper);
    command.addAll(ServerProcess.javaCommand());
    command.addAll(List.of(arguments));
    try (ServerProcess process = ServerProcess.run(command, Map.of(), 0)) {
      assertThat(process.awaitEnd(120)).as(process.output()).isZero();
      return process.output();
    }
  }
}

package io.mooring.api.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class TemporaryDirectoryTest {

  private static final String PREFIX = "mooring-test-" + ProcessHandle.current().pid() + "-";

  /** Creates the remains of a killed process: a directory with files, and a lock that is free. */
  private static Path directoryOfKilledProcess() throws IOException {
    Path left = Files.createTempDirectory(PREFIX);
    Files.createFile(left.resolve("LOCK"));
    Files.writeString(left.resolve("native.so"), "code");
    return left;
  }

  /** Without the lock, another process would delete the directory. */
  @Test
  void aSecondDirectoryLeavesTheFirstLocked() throws IOException {
    Path locks = Path.of("/proc/locks");
    assumeTrue(Files.isReadable(locks), "SKIPPED no /proc/locks");
    try (TemporaryDirectory first = TemporaryDirectory.create(PREFIX)) {
      TemporaryDirectory.create(PREFIX).close();
      Object inode = Files.getAttribute(first.path().resolve("LOCK"), "unix:ino");
      assertThat(Files.readString(locks)).contains(":" + inode + " ");
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void directoriesOfKilledProcessesAreDeletedAndThoseInUseAreKept() throws IOException {
    Path left = directoryOfKilledProcess();
    Path beingCreated = Files.createTempDirectory(PREFIX);
    Path diedEarly = Files.createTempDirectory(PREFIX);
    Files.setLastModifiedTime(diedEarly, FileTime.from(Instant.now().minus(Duration.ofMinutes(5))));
    try (TemporaryDirectory inUse = TemporaryDirectory.create(PREFIX)) {
      assertThat(left).doesNotExist();
      assertThat(diedEarly).doesNotExist();
      try (TemporaryDirectory next = TemporaryDirectory.create(PREFIX)) {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(next.path())))
            .isEqualTo("rwx------");
        assertThat(inUse.path()).exists();
        assertThat(beingCreated).exists();
      }
    }
    Files.delete(beingCreated);
  }

  @Test
  void aUsersDirectoryWithTheSamePrefixIsKept(@TempDir Path parent) throws IOException {
    for (String name : List.of("demo", "demo-notes", "demo2", "demo20270109")) {
      Path own = Files.createDirectory(parent.resolve(name));
      Files.setLastModifiedTime(own, FileTime.from(Instant.now().minus(Duration.ofDays(1))));
      TemporaryDirectory.create(parent, "demo").close();
      assertThat(own).exists();
    }
  }

  @Test
  void closingDeletesTheDirectory() throws IOException {
    Path path;
    try (TemporaryDirectory directory = TemporaryDirectory.create(PREFIX)) {
      path = directory.path();
      Files.writeString(Files.createDirectory(path.resolve("deep")).resolve("file"), "text");
    }
    assertThat(path).doesNotExist();
  }
}

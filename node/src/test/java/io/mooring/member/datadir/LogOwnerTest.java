package io.mooring.member.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.member.datadir.LogOwner.Directory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Directories that are mount points, and so have the same inode on every disk. */
class LogOwnerTest {

  @ParameterizedTest
  @CsvSource({
    "the same disk mounted elsewhere,   other, 2, 1, 2, false",
    "a disk renumbered by a reboot,     data,  2, 3, 2, false",
    "both restored to new disks,        other, 9, 3, 4, false",
    "only the data copied to a new one, other, 2, 3, 2, true"
  })
  void inodesCountWithTheirDevice(
      String name, Path data, long inode, long dataDevice, long logDevice, boolean copy) {
    Path wal = Path.of("wal");
    LogOwner recorded =
        new LogOwner(new Directory(Path.of("data"), 2, 1), new Directory(wal, 2, 2), 7);
    LogOwner claimant =
        new LogOwner(new Directory(data, inode, dataDevice), new Directory(wal, 2, logDevice), 7);
    assertThat(recorded.mayConflictWith(claimant)).as(name).isEqualTo(copy);
  }

  @Test
  void readsAFileWithoutDevices(@TempDir Path wal) throws IOException {
    Path data = wal.resolve("data");
    Files.writeString(
        wal.resolve("LOG-OWNER"),
        "data-dir=%s\ndata-dir-inode=5\nlog-dir=%s\nlog-dir-inode=2\n"
            .formatted(data.toUri().toASCIIString(), wal.toUri().toASCIIString()));
    LogOwner recorded = new LogOwner(new Directory(data, 5, 0), new Directory(wal, 2, 0), 0);
    assertThat(LogOwner.read(wal)).isEqualTo(recorded);

    Directory log = new Directory(wal, 2, 1);
    assertThat(recorded.mayConflictWith(new LogOwner(new Directory(data, 5, 1), log, 7))).isFalse();
    assertThat(recorded.mayConflictWith(new LogOwner(new Directory(data, 6, 1), log, 7))).isTrue();
  }
}

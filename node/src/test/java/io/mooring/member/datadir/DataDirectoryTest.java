package io.mooring.member.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.api.os.FileOps;
import io.mooring.api.testing.Covers;
import io.mooring.base.StartupException;
import io.mooring.damage.Corruption;
import io.mooring.raft.core.EntryId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataDirectoryTest {

  private static final Identity IDENTITY = new Identity(0xcdf8, 0x8e9e);

  private static final String SEGMENT = "0000000000000001.seg";

  @TempDir Path temp;

  private final FormatFile lmdb = FormatFile.of("lmdb", 1, IDENTITY);

  private Path root() {
    return temp.resolve("data");
  }

  private void firstStart() throws IOException {
    firstStart(root(), lmdb);
  }

  private static void firstStart(Path root, FormatFile format) throws IOException {
    try (DataDirectory directory = DataDirectory.open(root, format)) {
      assertThat(directory.isFirstStartup()).isTrue();
      Files.createFile(directory.log().resolve(SEGMENT));
      directory.completeStartup();
    }
  }

  private void assertRefused(FormatFile wanted, String... parts) {
    assertThatThrownBy(() -> DataDirectory.open(root(), wanted).close())
        .isInstanceOf(StartupException.class)
        .hasMessageStartingWith("data-dir: " + root())
        .hasMessageContainingAll(parts)
        .hasMessageNotContaining("\n");
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void aDirectoryThatCannotBeCreatedIsReportedWithTheReason() {
    assertThatThrownBy(() -> DataDirectory.open(Path.of("/proc/none"), lmdb))
        .isInstanceOf(StartupException.class)
        .hasMessageEndingWith("cannot use /proc/none: no such file or directory");
  }

  @Test
  @Covers("S17")
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void aFirstStartCreatesAPrivateDirectoryAndTheNextStartUsesIt() throws IOException {
    firstStart();
    for (String part : new String[] {"", "member", "member/log", "member/engine-1"}) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(root().resolve(part))))
          .as(part)
          .isEqualTo("rwx------");
    }
    for (String part : new String[] {"LOCK", "FORMAT", "member/FORMAT", "member/CURRENT"}) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(root().resolve(part))))
          .as(part)
          .isEqualTo("rw-------");
    }
    FormatFile other = FormatFile.of("lmdb", 2, new Identity(1, 2));
    try (DataDirectory directory = DataDirectory.open(root(), other)) {
      assertThat(directory.isFirstStartup()).isFalse();
      assertThat(directory.format().identity()).isEqualTo(IDENTITY);
      assertThat(directory.engines().live()).isEqualTo(root().resolve("member/engine-1"));
    }
  }

  /** Otherwise other users of /srv, or of a volume that a group shares, would lose their access. */
  @Test
  @Covers({"S17", "B72"})
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void anExistingDirectoryKeepsItsModeAndNewFilesArePrivate() throws IOException {
    for (String mode : new String[] {"rwxrwxrwx", "rwxrwxr-x", "rwxr-xr-x"}) {
      Files.createDirectories(root().resolve("lost+found"));
      Files.createFile(root().resolve(".snapshot"));
      Files.setPosixFilePermissions(root(), PosixFilePermissions.fromString(mode));
      firstStart();
      DataDirectory.open(root(), lmdb).close();
      assertThat(mode(root())).isEqualTo(mode);
      assertThat(mode(root().resolve("member"))).isEqualTo("rwx------");
      assertThat(mode(root().resolve("FORMAT"))).isEqualTo("rw-------");
      FileOps.deleteTree(root());
    }
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void filesOfOthersAreLeftAlone() throws IOException {
    List<String> names = List.of("backup.tar", "FORMAT", "member/notes", "wal/upload.tmp");
    Files.createDirectories(root().resolve("member/snap"));
    Files.createDirectories(root().resolve("member/log"));
    Files.createDirectories(root().resolve("wal"));
    for (String name : names) {
      Path file = Files.writeString(root().resolve(name), name);
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
    }
    for (boolean first : new boolean[] {true, false}) {
      try (DataDirectory directory = DataDirectory.open(root(), lmdb, root().resolve("wal"))) {
        assertThat(directory.isFirstStartup()).isEqualTo(first);
        Files.writeString(directory.log().resolve(SEGMENT), "");
        directory.completeStartup();
      }
    }
    for (String name : names) {
      assertThat(root().resolve(name)).hasContent(name);
      assertThat(mode(root().resolve(name))).isEqualTo("rw-rw-r--");
    }
  }

  /** In a directory that others can write to, a link could redirect the data of the member. */
  @Test
  @Covers("B72")
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void aLinkOfAnotherUserIsRefusedInASharedDirectory() throws IOException {
    assumeTrue(Files.getAttribute(temp, "unix:uid").equals(0), "only root can give a file away");
    Files.createDirectories(root());
    Files.setPosixFilePermissions(root(), PosixFilePermissions.fromString("rwxrwxrwx"));
    Path link = Files.createSymbolicLink(root().resolve("member"), temp);
    Files.setAttribute(link, "unix:uid", 4711, LinkOption.NOFOLLOW_LINKS);
    assertRefused(lmdb, "is writable by other users, and member in it is owned by user 4711");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void theMemberFolderMayBeALinkWhoseDiskMustBeThere() throws IOException {
    Path disk = Files.createDirectory(temp.resolve("disk"));
    Files.createSymbolicLink(Files.createDirectory(root()).resolve("member"), disk);
    firstStart();
    assertThat(disk.resolve("log").resolve(SEGMENT)).exists();
    Files.move(disk, temp.resolve("unmounted"));
    assertRefused(lmdb, "member is a link to " + disk + ", which is missing");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withoutItsMemberFolderADirectoryIsNew(boolean onlyEmptied) throws IOException {
    firstStart();
    FileOps.deleteTree(root().resolve("member"));
    if (onlyEmptied) {
      Files.createDirectory(root().resolve("member"));
    }
    FormatFile other = FormatFile.of("memory", 1, new Identity(1, 2));
    DataDirectory.open(root(), other).close(); // killed before its end
    assertThat(MemberFolder.format(root())).isNull();
    firstStart(root(), other);
    assertThat(FormatFile.read(root(), DataFile.FORMAT_COPY.path())).isEqualTo(other);
  }

  @Test
  void aMemberFolderFromElsewhereBringsItsFormat() throws IOException {
    firstStart();
    FormatFile other = FormatFile.of("memory", 1, new Identity(1, 2));
    firstStart(temp.resolve("restored"), other);
    Files.move(root().resolve("member"), root().resolve("member.bak"));
    Files.move(temp.resolve("restored/member"), root().resolve("member"));
    try (DataDirectory directory = DataDirectory.open(root(), other)) {
      assertThat(directory.isFirstStartup()).isFalse();
      directory.completeStartup();
    }
    assertThat(FormatFile.read(root(), DataFile.FORMAT_COPY.path())).isEqualTo(other);
  }

  @Test
  void aDirectoryWithFormatOnlyBesideTheMemberGetsBoth() throws IOException {
    firstStart();
    Files.delete(root().resolve("member/FORMAT"));
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      assertThat(directory.isFirstStartup()).isFalse();
      directory.completeStartup();
    }
    assertThat(FormatFile.read(root(), DataFile.FORMAT.path())).isEqualTo(lmdb);
    assertThat(FormatFile.read(root(), DataFile.FORMAT_COPY.path())).isEqualTo(lmdb);
  }

  @Test
  void aRestoreThatWasKilledIsNotTakenForAnEmptyDirectory() throws IOException {
    Files.createDirectories(root().resolve(".restoring/member"));
    assertRefused(lmdb, "a restore did not complete");
  }

  @Test
  @Covers({"S17", "B72"})
  void aDirectoryInUseIsRefusedAndUsableAfterwards() {
    DataDirectory holder = DataDirectory.open(root(), lmdb);
    assertRefused(lmdb, "in use by another member in this process");
    holder.close();
    DataDirectory.open(root(), lmdb).close();
  }

  @Test
  @Covers("B72")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void onlyAWritableDirectoryIsAccepted() throws IOException {
    Files.writeString(root(), "a file");
    assertRefused(lmdb, "is not a directory");
    Files.delete(root());
    Files.createSymbolicLink(root(), Path.of("/proc/self/fdinfo/nothing"));
    assertThatThrownBy(() -> DataDirectory.open(root(), lmdb)).isInstanceOf(StartupException.class);
    assertThatThrownBy(() -> DataDirectory.open(Path.of("/proc/mooring"), lmdb))
        .isInstanceOf(StartupException.class)
        .hasMessageStartingWith("data-dir: /proc/mooring: ");
  }

  @Test
  @Covers("B73")
  void anotherEngineIsRefused() throws IOException {
    firstStart();
    assertRefused(FormatFile.of("rocksdb", 1, IDENTITY), "engine lmdb", "configured for rocksdb");
  }

  @Test
  @Covers({"B88", "S18"})
  void aNewerFormatIsRefused() throws IOException {
    firstStart();
    Path format = root().resolve("member/FORMAT");
    String text = Files.readString(format);
    String newer = text.replace("\nformat=1", "\nformat=2").replace("by=", "by=9.");
    Files.writeString(format, newer);
    assertRefused(lmdb, "format 2 was written by Mooring 9.", "supports up to format 1");
    Files.writeString(format, text.replace("engine-format=1", "engine-format=3"));
    assertRefused(lmdb, "lmdb format 3 was written by", "supports up to format 1");
    FileOps.deleteTree(root().resolve("member"));
    Files.writeString(root().resolve("FORMAT"), newer);
    assertRefused(lmdb, "format 2 was written by Mooring 9.", "supports up to format 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"member/FORMAT", "FORMAT"})
  void aDamagedFormatIsRefused(String name) throws IOException {
    firstStart();
    Files.delete(root().resolve("member/FORMAT"));
    for (String text : new String[] {"", "product=other\n", "product=mooring\nformat=x\n"}) {
      Files.writeString(root().resolve(name), text);
      assertRefused(lmdb, ": " + name + " is");
    }
    Files.write(root().resolve(name), new byte[5000]);
    assertRefused(lmdb, name + " is not a Mooring file");
  }

  @Test
  @Covers("F20")
  void aDirectoryWithAMissingPartIsNeverTreatedAsEmpty() throws IOException {
    firstStart();
    Path log = root().resolve("member/log");
    Path away = root().resolve("away");
    Path segment = log.resolve(SEGMENT);
    Files.move(root().resolve("member/CURRENT"), away);
    assertRefused(lmdb, "member/CURRENT is missing");
    Files.move(away, root().resolve("member/CURRENT"));
    Files.delete(root().resolve("member/engine-1")); // opening the engine reports it, for a repair
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      assertThat(directory.isFirstStartup()).isFalse();
    }
    Files.delete(segment);
    assertRefused(lmdb, "every segment of member/log is missing");
    Files.delete(log);
    assertRefused(lmdb, "member/log is missing");
    Files.createDirectory(log);
    Files.createFile(segment);
    Files.delete(root().resolve("FORMAT"));
    Files.delete(root().resolve("member/FORMAT"));
    assertRefused(lmdb, "FORMAT is missing");
  }

  @Test
  void aFirstStartThatWasKilledCanBeRepeated() throws IOException {
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      Files.createFile(directory.log().resolve(SEGMENT));
    }
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      assertThat(directory.isFirstStartup()).isTrue();
    }
  }

  @Test
  void theLogMayBeOnAnotherDisk() throws IOException {
    Path disk = Files.createDirectories(temp.resolve("disk"));
    Files.createDirectory(disk.resolve("lost+found"));
    for (int start = 1; start <= 2; start++) { // the first one is killed before its end
      try (DataDirectory directory = DataDirectory.open(root(), lmdb, disk)) {
        assertThat(directory.isFirstStartup()).isTrue();
        assertThat(directory.log()).isEqualTo(disk.toRealPath());
        Files.writeString(directory.log().resolve(SEGMENT), "");
        if (start == 2) {
          directory.completeStartup();
        }
      }
    }
    for (Path same : new Path[] {null, disk}) {
      try (DataDirectory directory = DataDirectory.open(root(), lmdb, same)) {
        assertThat(directory.log()).isEqualTo(disk.toRealPath());
      }
    }
    assertThatThrownBy(() -> DataDirectory.open(root(), lmdb, temp))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("this member's Raft log is in " + disk.toRealPath());
    assertThatThrownBy(() -> DataDirectory.open(temp.resolve("other"), lmdb, disk))
        .hasMessageContaining(
            "wal-dir: " + disk + ": contains the Raft log of a different or earlier member");
  }

  @Test
  void aLogThatWasMovedIsFoundByTheSetting() throws IOException {
    firstStart();
    Path disk = temp.resolve("disk");
    Files.move(root().resolve("member/log"), disk);
    assertLogIn(disk);
    Path remounted = Files.move(disk, temp.resolve("remounted"));
    assertRefused(lmdb, "member/log (in " + disk + ") is missing");
    assertLogIn(remounted);
  }

  @Test
  void aLogInsideMovesToTheSettingEvenAfterACrashOnTheWay() throws IOException {
    firstStart();
    Path log = root().resolve("member/log");
    Files.writeString(log.resolve("0000000000000009.seg"), "newer");
    Path disk = Files.createDirectory(temp.resolve("disk"));
    Files.copy(log.resolve(SEGMENT), disk.resolve(SEGMENT));
    Files.writeString(disk.resolve("first.tmp"), "ne");
    assertLogIn(disk);
    assertThat(disk.resolve("0000000000000009.seg")).hasContent("newer");
    assertThat(root().resolve("member/log.moved")).doesNotExist();
  }

  @Test
  void aMemberNeverChoosesBetweenTwoLogs() throws IOException {
    firstStart();
    Path disk = Files.createDirectory(temp.resolve("disk"));
    Files.writeString(disk.resolve(SEGMENT), "other entries");
    assertThatThrownBy(() -> DataDirectory.open(root(), lmdb, disk))
        .hasMessageContainingAll("wal-dir: " + disk, "remove whichever is out of date");
    assertThat(disk.resolve(SEGMENT)).hasContent("other entries");
    assertThat(root().resolve("member/log").resolve(SEGMENT)).isEmptyFile();
  }

  /** Starts with the setting, and then without it. */
  private void assertLogIn(Path walDir) throws IOException {
    for (Path setting : new Path[] {walDir, null}) {
      try (DataDirectory directory = DataDirectory.open(root(), lmdb, setting)) {
        assertThat(directory.log()).isEqualTo(walDir.toRealPath());
        assertThat(walDir.resolve(SEGMENT)).exists();
      }
    }
  }

  @Test
  @Covers("S19")
  void anIncompleteSnapshotIsDeleted() throws IOException {
    firstStart();
    Path incoming = Files.createDirectories(root().resolve("member/incoming/deep"));
    Files.writeString(incoming.resolve("x"), "x");
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      directory.engines().recover(EntryId.ZERO);
    }
    assertThat(root().resolve("member/incoming")).doesNotExist();
  }

  @Test
  void aFormatFileWithArabicOrPersianDigitsOpens() throws IOException {
    firstStart();
    for (String name : List.of(DataFile.FORMAT.path(), DataFile.FORMAT_COPY.path())) {
      Path file = root().resolve(name);
      Files.writeString(
          file,
          Files.readString(file)
              .replace("-format=1", "-format=\u06f1")
              .replace("format=1", "format=\u0661"));
    }
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      assertThat(directory.format()).isEqualTo(lmdb);
    }
  }

  @Test
  void aMarkKeepsItsTimeAndOnlyBecomesGraver() throws IOException {
    firstStart();
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      directory.markCorrupt(new Corruption(Corruption.Kind.STORE, "first"), 1);
      directory.markCorrupt(new Corruption(Corruption.Kind.LOG, "key\nformat=1"), 2);
      directory.markCorrupt(new Corruption(Corruption.Kind.STORE, "third"), 3);
      directory.completeStartup();
    }

    assertThat(MemberFolder.format(root()).corruptionMarker())
        .isEqualTo(new CorruptionMarker(new Corruption(Corruption.Kind.LOG, "key format=1"), 1));
    assertThat(root().resolve("FORMAT")).content().contains("\nformat=2\n");
  }

  @Test
  void aMarkIsStoredAlsoWhereNoFileCanBeCreated() throws IOException {
    firstStart();
    Files.createDirectories(root().resolve("member/FORMAT.tmp/obstacle"));
    Corruption damage = new Corruption(Corruption.Kind.LOG, "set back");
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      directory.markCorrupt(damage, 1);
    }

    assertThat(MemberFolder.format(root()).corruptionMarker())
        .isEqualTo(new CorruptionMarker(damage, 1));
  }

  @Test
  void aRepeatedRepairIsNoSecondDamageAndNorIsOneAfterADay() throws IOException {
    firstStart();
    Corruption damage = new Corruption(Corruption.Kind.STORE, "");
    long dayMs = Duration.ofDays(1).toMillis();
    try (DataDirectory directory = DataDirectory.open(root(), lmdb)) {
      RepairRecords repairs = directory.repairs();
      repairs.recordRepair(new CorruptionMarker(damage, dayMs));

      assertThat(repairs.isRecurrence(new CorruptionMarker(damage, dayMs))).isFalse();
      assertThat(repairs.isRecurrence(new CorruptionMarker(damage, 2 * dayMs - 1))).isTrue();
      assertThat(repairs.isRecurrence(new CorruptionMarker(damage, 2 * dayMs))).isFalse();
    }
  }
}

package io.mooring.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.os.FileOps;
import io.mooring.cli.Terminal;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.CopyOption;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts and commands on copies of a data directory, and on one that has moved. */
@Tag("gate")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links and inodes")
class CopiedDirectoryTest {

  private static final String RECOVER = "recover --confirm default";

  @TempDir Path temp;
  private final Terminal terminal = new Terminal();
  private Path original;
  private Path copy;
  private Path wal;

  @BeforeEach
  void name() throws IOException {
    original = temp.toRealPath().resolve("original");
    copy = original.resolveSibling("copy");
    wal = original.resolveSibling("wal");
  }

  @ParameterizedTest
  @ValueSource(strings = {"wal", "original/wal"})
  void aCopyThatLeadsToTheLogOfItsOriginalIsRefused(String walDir) throws IOException {
    wal = original.resolveSibling(walDir);
    fill(true);
    copyKeepingLinks(original, copy);
    TestNode running = start(original);
    try (running) {
      assertRefusedAsCopy();
    }
    assertRefusedAsCopy();
    assertServes(original);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWholeCopyIsRecoveredBesideItsOriginal(boolean walDir) throws IOException {
    fill(walDir);
    copy(original, copy, new FileVisitOption[] {FileVisitOption.FOLLOW_LINKS});
    if (walDir) {
      assertThatThrownBy(() -> start(copy, "--wal-dir=" + wal)).hasMessageContaining("is a copy");
    }
    try (TestNode running = start(original)) {
      assertThat(run("verify", copy)).contains("are intact");
      assertThat(run(RECOVER, copy)).contains("is now a single-member cluster");
      assertServes(copy, "--wal-dir=" + temp.resolve("second wal"));
      terminal.output("put other value", endpoint(running));
    }
    assertServes(original);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRenamedDirectoryKeepsItsLog(boolean walDir) throws IOException {
    fill(walDir);
    Files.move(original, copy);
    assertThat(run("verify", copy)).contains("are intact");
    assertThat(run(RECOVER, copy)).contains("is now a single-member cluster");
    assertServes(copy);
  }

  @Test
  void bothDirectoriesMayMoveToOtherDisks() throws IOException {
    fill(true);
    Path newWal = temp.resolve("new wal");
    copyKeepingLinks(original, copy);
    copyKeepingLinks(wal, newWal);
    FileOps.deleteTree(original);
    FileOps.deleteTree(wal);
    Files.move(newWal, wal);
    assertThat(run(RECOVER, copy)).contains("is now a single-member cluster");
    assertServes(copy, "--wal-dir=" + Files.move(wal, newWal));
  }

  @Test
  void commandsFindAMovedLogByTheSetting() throws IOException {
    fill(true);
    Files.move(original, copy);
    Path newWal = Files.move(wal, temp.resolve("new wal"));

    assertThatThrownBy(() -> run("verify", copy)).hasMessageContaining("set wal-dir");
    terminal.environment(Map.of("MOORING_WAL_DIR", newWal.toString()));
    assertThat(run("verify", copy)).contains("are intact");
    assertThat(run(RECOVER, copy)).contains("is now a single-member cluster");
    terminal.environment(Map.of());
    assertServes(copy);
  }

  /** Only a user other than root is kept out of the folder. */
  @Test
  void aDirectoryMayLeaveAPrivateFolderButItsCopyMayNot() throws IOException {
    Path home = Files.createDirectory(original.resolveSibling("home"));
    original = home.resolve("data");
    fill(true);
    copyKeepingLinks(original, copy);
    whileClosed(home, this::assertRefusedAsCopy);

    Path moved = Files.move(original, temp.resolve("moved"));
    whileClosed(home, () -> assertServes(moved));
  }

  private static void whileClosed(Path folder, Runnable check) throws IOException {
    Set<PosixFilePermission> before = Files.getPosixFilePermissions(folder);
    Files.setPosixFilePermissions(folder, Set.of());
    try {
      check.run();
    } finally {
      Files.setPosixFilePermissions(folder, before);
    }
  }

  /** The log's directory stays, as a mount point does. */
  @Test
  void bothDirectoriesMayBeRestoredInPlace() throws IOException {
    fill(true);
    copyKeepingLinks(original, copy);
    FileOps.deleteTree(original);
    Files.move(copy, original);
    assertThatThrownBy(() -> run(RECOVER, original)).hasMessageContaining("is a copy");

    Path backup = temp.resolve("backup");
    copyKeepingLinks(wal, backup);
    try (Stream<Path> files = Files.list(backup)) {
      for (Path file : files.toList()) {
        Files.copy(file, wal.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
    }
    assertThat(run(RECOVER, original)).contains("is now a single-member cluster");
    assertServes(original);
  }

  @Test
  void aCopyWhoseOriginalIsOutOfSightIsRecoveredOnlyAfterAStart() throws IOException {
    fill(true);
    copyKeepingLinks(original, copy);
    Path hidden = Files.move(original, temp.resolve("hidden"));
    assertThatThrownBy(() -> run(RECOVER, copy)).hasMessageContaining("is a copy");
    assertServes(copy);
    assertThat(run(RECOVER, copy)).contains("is now a single-member cluster");
    assertThatThrownBy(() -> start(hidden)).hasMessageContaining("last started as " + copy);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLogWithoutAnOwnerIsLockedAndGetsOneAtTheNextStart(boolean damaged) throws IOException {
    fill(true);
    copyKeepingLinks(original, copy);
    Path owner = wal.resolve("LOG-OWNER");
    TestNode running = start(original);
    try (running) {
      Files.delete(owner);
      if (damaged) {
        Files.writeString(owner, "data-dir=\\u");
      }
      assertThatThrownBy(() -> start(copy)).hasMessageContaining("has locked its LOG-LOCK");
      assertThatThrownBy(() -> run("verify", copy)).hasMessageContaining("has locked its LOG-LOCK");
    }
    assertThat(run("verify", copy)).contains("are intact");
    assertServes(original);
    assertRefusedAsCopy();
  }

  private void assertRefusedAsCopy() {
    String[] refusal = {"is a copy", "last started as " + original, "cp -aL", "LOG-OWNER"};
    for (String command : List.of("verify", "recover", RECOVER)) {
      assertThatThrownBy(() -> run(command, copy)).hasMessageContainingAll(refusal);
    }
    assertThatThrownBy(() -> start(copy)).hasMessageContainingAll(refusal);
    assertThatThrownBy(() -> start(copy, "--wal-dir=" + temp.resolve("empty")))
        .hasMessageContainingAll(refusal);
  }

  private void fill(boolean walDir) {
    try (TestNode node = walDir ? start(original, "--wal-dir=" + wal) : start(original)) {
      terminal.output("put key value", endpoint(node));
    }
  }

  private void assertServes(Path directory, String... flags) {
    try (TestNode node = start(directory, flags)) {
      assertThat(terminal.output("get key", endpoint(node))).contains("value");
    }
  }

  private static TestNode start(Path directory, String... flags) {
    return TestNode.start(directory, "memory", flags);
  }

  private String run(String command, Path directory) {
    return terminal.output(command, "--data-dir=" + directory);
  }

  private static String endpoint(TestNode node) {
    return "--endpoints=127.0.0.1:" + node.clientPort();
  }

  private static void copyKeepingLinks(Path from, Path to) throws IOException {
    copy(from, to, new FileVisitOption[0], LinkOption.NOFOLLOW_LINKS);
  }

  private static void copy(Path from, Path to, FileVisitOption[] walk, CopyOption... options)
      throws IOException {
    try (Stream<Path> files = Files.walk(from, walk)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)), options);
      }
    }
  }
}

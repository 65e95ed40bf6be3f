package io.mooring.member.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.base.StartupException;
import io.mooring.raft.core.EntryId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts after a crash at each step of an installation. */
class EngineGenerationsTest {

  private static final EntryId SNAPSHOT = new EntryId(700, 3);

  @TempDir private Path root;
  private EngineGenerations engines;

  @BeforeEach
  void create() throws IOException {
    engines = new EngineGenerations(root);
    Files.createDirectory(root.resolve("member"));
    engines.create();
    Files.writeString(engines.live().resolve("data"), "old");
  }

  @Test
  void aPointerThatIsNotTextCountsAsDamage() throws IOException {
    Files.write(root.resolve("member/CURRENT"), new byte[] {(byte) 0xff});
    assertThatThrownBy(engines::current).isInstanceOf(DamagedDirectoryException.class);
  }

  @Test
  @Covers({"R24", "F5"})
  void incompleteSnapshotsAndEnginesAreDeleted() throws IOException {
    Files.writeString(engines.prepareNext().resolve("data"), "half");
    engines = new EngineGenerations(root);
    engines.recover(EntryId.ZERO);
    assertThat(entries()).containsExactlyInAnyOrder("CURRENT", "engine-1");
    assertThat(live()).isEqualTo("old");
    assertThat(engines.liveBytes()).isEqualTo(3);
  }

  /** Otherwise the files of the engine could be missing after a power failure. */
  @Test
  @Covers("R24")
  void theFilesOfAnEngineHaveDurableNamesBeforeItIsAnnounced() throws IOException {
    Path install = root.resolve("member/INSTALL");
    List<Path> synced = new ArrayList<>();
    engines =
        new EngineGenerations(
            root,
            directory -> {
              assertThat(install).doesNotExist();
              synced.add(directory);
            });
    load();
    synced.clear();
    engines.syncLive();
    engines.markComplete(SNAPSHOT);
    assertThat(synced)
        .containsExactly(root.resolve("member/engine-1"), root.resolve("member/engine-2"));
  }

  @Test
  @Covers({"R24", "F5"})
  void anAnnouncedEngineIsDeletedWhenTheLogDoesNotBeginAfterIt() throws IOException {
    load();
    engines.markComplete(SNAPSHOT);
    engines = new EngineGenerations(root);
    engines.recover(new EntryId(500, 2));
    assertThat(entries()).containsExactlyInAnyOrder("CURRENT", "INHERITED", "engine-1");
    assertThat(live()).isEqualTo("old");
  }

  @Test
  @Covers({"R24", "F5"})
  void anAnnouncedEngineBecomesLiveWhenTheLogBeginsAfterIt() throws IOException {
    load();
    engines.markComplete(SNAPSHOT);
    for (int start = 0; start < 2; start++) {
      engines = new EngineGenerations(root);
      engines.recover(SNAPSHOT);
      assertThat(entries()).containsExactlyInAnyOrder("CURRENT", "INHERITED", "engine-2");
      assertThat(live()).isEqualTo("new");
    }
  }

  @Test
  @Covers({"R24", "F5"})
  void anAdoptedEngineStaysLive() throws IOException {
    load();
    engines.markComplete(SNAPSHOT);
    // A crash between the two steps of adopting: CURRENT is written, INSTALL still exists.
    Path install = root.resolve("member/INSTALL");
    byte[] announced = Files.readAllBytes(install);
    engines.switchToNext();
    Files.write(install, announced);
    engines = new EngineGenerations(root);
    engines.recover(SNAPSHOT);
    assertThat(entries()).containsExactlyInAnyOrder("CURRENT", "INHERITED", "engine-2");
    assertThat(live()).isEqualTo("new");
  }

  @Test
  @Covers("F20")
  void aMissingEngineThatTheLogNeedsIsRefused() throws IOException {
    Path next = load();
    engines.markComplete(SNAPSHOT);
    engines.remove(next);
    assertThatThrownBy(() -> new EngineGenerations(root).recover(SNAPSHOT))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("engine-2 is missing");
  }

  @Test
  void aNewEngineGetsTheHighestNumber() throws IOException {
    load();
    engines.markComplete(SNAPSHOT);
    engines.switchToNext();
    assertThat(engines.prepareNext().getFileName()).hasToString("engine-3");
    assertThat(live()).isEqualTo("new");
  }

  private Path load() throws IOException {
    Path next = engines.prepareNext();
    Files.writeString(next.resolve("data"), "new");
    return next;
  }

  private String live() throws IOException {
    return Files.readString(engines.live().resolve("data"));
  }

  private List<String> entries() throws IOException {
    try (Stream<Path> files = Files.list(root.resolve("member"))) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  @Test
  void aStoreStaysInheritedUntilAComparisonAfterItsSnapshot() throws IOException {
    load();
    engines.markComplete(SNAPSHOT);
    engines.confirm(SNAPSHOT.index() - 1);
    engines = new EngineGenerations(root);
    engines.recover(SNAPSHOT);
    assertThat(engines.isInherited()).isTrue();

    engines.confirm(SNAPSHOT.index());
    engines.recover(SNAPSHOT);
    assertThat(engines.isInherited()).isFalse();
  }
}

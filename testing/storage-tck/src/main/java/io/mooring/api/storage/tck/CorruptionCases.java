package io.mooring.api.storage.tck;

import static io.mooring.api.storage.tck.TckAssertions.assertEqualsModel;
import static io.mooring.api.storage.tck.TckStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests opening a directory in which a file is missing or truncated. */
abstract class CorruptionCases extends CrashCases {

  private enum FileCorruption {
    REMOVED,
    EMPTIED,
    HALVED,
    CUT_BY_ONE_BYTE;

    void applyTo(Path file) throws IOException {
      byte[] whole = Files.readAllBytes(file);
      switch (this) {
        case REMOVED -> Files.delete(file);
        case EMPTIED -> Files.write(file, new byte[0]);
        case HALVED -> Files.write(file, Arrays.copyOf(whole, whole.length / 2));
        case CUT_BY_ONE_BYTE ->
            Files.write(file, Arrays.copyOf(whole, Math.max(0, whole.length - 1)));
      }
    }
  }

  /**
   * If a file is missing or truncated, an engine may either reject the directory or open an older
   * state. The member accepts an older state only if its Raft log reaches back that far. Either
   * way, the other files must remain usable. The directory is opened twice because a supervisor
   * restarts the member, and the second attempt sees whatever the first left behind.
   */
  @Test
  @Tag("gate")
  @Tag("long") // plug-in builds exclude this test by this tag
  void theStoreIsWholeOnceADamagedFileIsPutBack() throws IOException {
    Path intact = newDirectory();
    ReferenceModel model = fill(intact);
    for (Path name : filesIn(intact)) {
      for (FileCorruption corruption : FileCorruption.values()) {
        Path copy = copyOf(intact);
        corruption.applyTo(copy.resolve(name));
        try {
          openCorrupt(copy, model);
          openCorrupt(copy, model);
          Files.write(copy.resolve(name), Files.readAllBytes(intact.resolve(name)));
          try (MvccEngine engine = open(copy)) {
            assertEqualsModel(engine, model);
          }
        } catch (AssertionError | EngineException e) {
          throw new AssertionError(name + " was " + corruption + ", and put back", e);
        }
      }
    }
  }

  /** Fills a store, syncing several times because each sync may create more files. */
  private ReferenceModel fill(Path directory) {
    Random random = new Random(47);
    try (MvccEngine engine = open(directory)) {
      TckStore filled = new TckStore(engine, new ReferenceModel());
      for (int round = 0; round < 3; round++) {
        for (int i = 0; i < 8; i++) {
          byte[] payload = new byte[3_000];
          random.nextBytes(payload);
          filled.next().put(bytes("key" + random.nextInt(16)), 0, payload).commit();
        }
        engine.sync();
      }
      return filled.model();
    }
  }

  private void openCorrupt(Path directory, ReferenceModel model) {
    try (MvccEngine engine = provider().open(EngineConfig.of(directory, fault -> {}, pins))) {
      if (engine.state().appliedIndex() == model.last().appliedIndex()) {
        assertEqualsModel(engine, model);
      }
    } catch (EngineException rejection) {
      assertThat(rejection).hasMessageContaining(directory.toString());
    }
  }

  private Path copyOf(Path directory) throws IOException {
    Path copy = newDirectory();
    for (Path name : filesIn(directory)) {
      Files.createDirectories(copy.resolve(name).getParent());
      Files.copy(directory.resolve(name), copy.resolve(name));
    }
    return copy;
  }

  private static List<Path> filesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).map(directory::relativize).sorted().toList();
    }
  }
}

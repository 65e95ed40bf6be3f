package io.mooring.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import io.mooring.api.storage.ordered.StoreView;
import io.mooring.api.testing.Covers;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Covers("S22")
class PageCheckTest {

  private static final int ROWS = 300;

  @TempDir private Path directory;

  /** Each bit of the structure is either refused, or leaves every row where LMDB finds it. */
  @Test
  @Tag("gate")
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the file is as large as the map")
  void noFlippedBitOfTheStructureReachesNativeCode() throws IOException {
    try (LmdbStore store = LmdbStore.open(directory)) {
      for (int round = 0; round < 2; round++) { // so that both metas have all rows
        try (StoreTxn txn = store.begin()) {
          IntStream.range(0, ROWS)
              .forEach(i -> txn.put(Space.LATEST, key(i), value(i == 0 ? 9_000 : 20)));
          txn.commit(0);
        }
      }
    }
    Path data = LmdbDataFile.pathIn(directory);
    byte[] sound = Files.readAllBytes(data);
    int refused = 0;
    try (RandomAccessFile file = new RandomAccessFile(data.toFile(), "rw")) {
      for (int at : structure(data)) {
        for (int bit = 0; bit < Byte.SIZE; bit++) {
          file.seek(at);
          file.write(sound[at] ^ (1 << bit));
          refused += isRefused("byte " + at + ", bit " + bit) ? 1 : 0;
          file.seek(0);
          file.write(sound);
        }
      }
    }
    assertThat(refused).isGreaterThan(1_000);
  }

  /**
   * The positions of the metas, of the main tree, of a branch's nodes, and of the leaves' headers.
   */
  private static List<Integer> structure(Path data) throws IOException {
    List<Integer> positions = new ArrayList<>();
    ByteBuffer all = ByteBuffer.wrap(Files.readAllBytes(data)).order(ByteOrder.nativeOrder());
    try (LmdbDataFile file = new LmdbDataFile(data)) {
      int size = file.pageBytes();
      for (int page = 0; page < file.pageCount(); page++) {
        int start = page * size;
        IntStream.range(start, start + (page < LmdbDataFile.META_PAGES ? 152 : 20))
            .forEach(positions::add);
        if (page == file.newestMeta().main().root()
            || all.getChar(start + LmdbPageFormat.FLAGS_AT) == LmdbPageFormat.BRANCH) {
          IntStream.range(start + all.getChar(start + LmdbPageFormat.UPPER_AT), start + size)
              .forEach(positions::add);
        }
      }
    }
    return positions;
  }

  private boolean isRefused(String damage) {
    try {
      complete(new PageCheck(directory, null), () -> {});
      try (LmdbStore store = LmdbStore.open(directory);
          StoreView view = store.view()) {
        assertThat(IntStream.range(0, ROWS).filter(i -> view.get(Space.LATEST, key(i)) == null))
            .as(damage)
            .isEmpty();
      }
      return false;
    } catch (EngineException e) {
      assertThat(e.kind()).as("%s: %s", damage, e).isEqualTo(EngineException.Kind.CORRUPT);
      return true;
    }
  }

  @Test
  @Covers("S23")
  void aSoundFilePassesAtRestAndBetweenCommits() {
    Random random = new Random(65);
    complete(new PageCheck(directory, null), () -> {});
    try (LmdbStore store = LmdbStore.open(directory)) {
      int steps = 0;
      for (int round = 0; round < Integer.getInteger("verify.rounds", 4); round++) {
        change(store, random, 5_000);
        steps = Math.max(steps, complete(new PageCheck(directory, null), () -> {}));
        complete(store.checkFiles(), () -> change(store, random, 50));
      }
      assertThat(steps).isGreaterThan(2);
    }
  }

  private static void change(LmdbStore store, Random random, int rows) {
    ByteBuffer value = value(20_000);
    try (StoreTxn txn = store.begin()) {
      for (int i = 0; i < rows; i++) {
        int number = random.nextInt(8_000);
        byte[] key = Arrays.copyOf(key(number), 4 + number % 7 * 100);
        value.clear().limit(random.nextInt(random.nextInt(20) == 0 ? 20_000 : 300));
        switch (random.nextInt(3)) {
          case 0 -> txn.delete(Space.LATEST, key);
          case 1 -> txn.put(Space.LATEST, key, value);
          default -> txn.put(Space.HISTORY, key(number), value);
        }
      }
      int from = random.nextInt(8_000);
      txn.deleteRange(Space.HISTORY, key(from), key(from + rows));
      txn.commit(0);
    }
  }

  private static int complete(FileCheck check, Runnable between) {
    int steps = 1;
    for (; check.step(); steps++) {
      between.run();
    }
    return steps;
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }

  private static ByteBuffer value(int bytes) {
    return ByteBuffer.allocateDirect(bytes);
  }
}

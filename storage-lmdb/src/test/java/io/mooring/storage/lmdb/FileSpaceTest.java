package io.mooring.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.kenai.jffi.PageManager;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.OrderedStore.Sizes;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import io.mooring.api.storage.ordered.StoreView;
import io.mooring.api.testing.Covers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What a store reports about its free pages and its map is what LMDB then does. */
class FileSpaceTest {

  private static final int MIB = 1 << 20;
  private static final long MAP_BYTES = 256L * MIB;
  private static final int ROWS = 4_000;

  @TempDir Path directory;

  private LmdbStore open(long mapBytes) {
    return LmdbStore.open(directory, mapBytes, true, PortableProxy.best());
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }

  private static void put(LmdbStore store, int from, int to, int valueBytes) {
    ByteBuffer value = ByteBuffer.allocateDirect(valueBytes);
    try (StoreTxn txn = store.begin()) {
      for (int i = from; i < to; i++) {
        txn.put(Space.LATEST, key(i), value.clear());
      }
      txn.commit(0);
    }
  }

  private static void delete(LmdbStore store, int from, int to, int step) {
    try (StoreTxn txn = store.begin()) {
      for (int i = from; i < to; i += step) {
        txn.delete(Space.LATEST, key(i));
      }
      txn.commit(0);
    }
    put(store, -1, 0, 1); // LMDB reuses pages only after a further commit
  }

  private static long freeBytes(Sizes sizes) {
    return sizes.allocatedBytes() - sizes.inUseBytes();
  }

  private static long adjacentBytes(Sizes sizes) {
    return freeBytes(sizes) - sizes.scatteredBytes();
  }

  /** Whether four large values fit into the free pages. */
  private static boolean takesLargeValues(LmdbStore store) {
    long before = store.sizes().allocatedBytes();
    put(store, ROWS, ROWS + 4, MIB);
    return store.sizes().allocatedBytes() < before + MIB;
  }

  @Test
  @Covers("S20")
  void pagesBetweenLiveValuesAreScattered() {
    try (LmdbStore store = open(MAP_BYTES)) {
      put(store, 0, ROWS, 3_000);
      delete(store, 0, ROWS, 2);
    }
    try (LmdbStore store = open(MAP_BYTES)) {
      assertThat(store.sizes().scatteredBytes()).isGreaterThan(ROWS / 2 * 3_000);
      assertThat(adjacentBytes(store.sizes())).isZero();
      assertThat(takesLargeValues(store)).isFalse();
    }
  }

  @Test
  @Covers("S20")
  void scatteredPagesJoinWhenTheirNeighboursAreDeleted() {
    try (LmdbStore store = open(MAP_BYTES)) {
      put(store, 0, ROWS, 3_000);
      delete(store, 2, ROWS, 2);
      delete(store, 1, ROWS, 2);
      assertThat(adjacentBytes(store.sizes())).isGreaterThan(4L * MIB);
      assertThat(store.sizes().scatteredBytes()).as("the ends of the runs").isPositive();
      assertThat(takesLargeValues(store)).isTrue();
    }
  }

  @Test
  void aStoreOfSmallValuesCanUseAllFreePages() {
    try (LmdbStore store = open(MAP_BYTES)) {
      put(store, 0, ROWS, 500);
      delete(store, 0, ROWS / 2, 1);
      assertThat(freeBytes(store.sizes())).isPositive();
      assertThat(store.sizes().scatteredBytes()).isZero();
    }
  }

  /** An open view keeps each commit's entry in the list, so that its tree has several levels. */
  @Test
  void theFreeListHasEveryPageThatIsNotInUse() throws IOException {
    try (LmdbStore store = open(MAP_BYTES)) {
      put(store, 0, ROWS, 3_000);
      StoreView old = store.view();
      try (old) {
        delete(store, 0, ROWS, 2);
        for (int i = 1; i < ROWS; i += 200) {
          delete(store, i, i + 200, 2);
        }
      }
      int pageBytes = (int) PageManager.getInstance().pageSize();
      long freeBytes = freeBytes(store.sizes());
      assertThat(FreeList.usableBytesFor(1, directory.resolve("data.mdb"), pageBytes))
          .as("all but the pages of LMDB's own trees")
          .isBetween(freeBytes - 32L * pageBytes, freeBytes);
    }
  }

  /** LMDB does not write the pages of rows that the same transaction deletes. */
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the file is as large as the map")
  void aFileThatEndsBeforeFreePagesIsNotCut() throws IOException {
    Path data = directory.resolve("data.mdb");
    int pageBytes = (int) PageManager.getInstance().pageSize();
    Random random = new Random(59);
    int shortFiles = 0;
    try (LmdbStore store = open(MAP_BYTES)) {
      for (int round = 0; round < 40; round++) {
        ByteBuffer value = ByteBuffer.allocateDirect(random.nextBoolean() ? 500 : 20_000);
        try (StoreTxn txn = store.begin()) {
          int rows = 1 + random.nextInt(1 + 10 * round);
          IntStream.range(0, rows).forEach(i -> txn.put(Space.LATEST, key(i), value.clear()));
          IntStream.range(random.nextInt(3), rows).forEach(i -> txn.delete(Space.LATEST, key(i)));
          txn.commit(0);
        }
        assertThatCode(() -> FreeList.checkNotTruncated(data))
            .as("round %s", round)
            .doesNotThrowAnyException();
        ByteBuffer metas = ByteBuffer.wrap(Files.readAllBytes(data)).order(ByteOrder.nativeOrder());
        long lastPage = Math.max(metas.getLong(136), metas.getLong(pageBytes + 136));
        shortFiles += Files.size(data) <= lastPage * pageBytes ? 1 : 0;
      }
    }
    assertThat(shortFiles).isPositive();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the file is as large as the map")
  void aCutFileIsRefusedAndLeftAlone() throws IOException {
    try (LmdbStore store = open(MAP_BYTES)) {
      put(store, 0, 100, 3_000);
    }
    Path data = directory.resolve("data.mdb");
    byte[] whole = Files.readAllBytes(data);
    for (int bytes : new int[] {200, 5_000, whole.length / 2, whole.length - 1}) {
      byte[] cut = Arrays.copyOf(whole, bytes);
      Files.write(data, cut);
      assertThatThrownBy(() -> open(MAP_BYTES))
          .isInstanceOf(EngineException.class)
          .hasMessageContaining("data.mdb was truncated to " + bytes + " bytes");
      assertThat(data).hasBinaryContent(cut);
    }
  }

  @Test
  void aDamagedFreeListIsAnError() throws IOException {
    byte[] noise = new byte[2 * 4096];
    Arrays.fill(noise, (byte) 1);
    Path file = Files.write(directory.resolve("noise"), noise);
    assertThatThrownBy(() -> FreeList.usableBytesFor(1, file, 4096))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("is corrupted");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the file is as large as the map")
  void aHalvedMapIsTheLargestSize() {
    long beyondAllAddresses = 1L << 58;
    try (LmdbStore store = open(beyondAllAddresses)) {
      assertThat(store.sizes().maxBytes()).isBetween(MAP_BYTES, beyondAllAddresses / 2);
    }
  }

  @Test
  @Covers("S20")
  void aStoreThatHasFilledItsMapOpensWithSpaceForDeletesOnly() {
    long mapBytes = 8 * MIB;
    try (LmdbStore store = open(mapBytes)) {
      assertThat(store.sizes().maxBytes()).isEqualTo(mapBytes);
      put(store, 0, 7, MIB);
      assertThatThrownBy(() -> put(store, 7, 10, MIB))
          .isInstanceOf(EngineException.class)
          .hasMessageContainingAll("has filled its memory map", "map-bytes");
    }
    try (LmdbStore store = open(mapBytes)) {
      put(store, 7, 10, MIB); // as the log replays it
      Sizes sizes = store.sizes();
      assertThat(sizes.maxBytes() - sizes.allocatedBytes()).isEqualTo(48 * MIB);
    }
  }
}

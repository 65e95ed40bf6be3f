package io.mooring.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadAheadLimitTest {

  private static final Path MAPS = Path.of("/proc/self/smaps");

  @TempDir private Path directory;

  @Test
  void theSystemStopsReadingAheadWhenTheStoreExceedsHalfOfTheMemory() throws IOException {
    assumeTrue(Files.exists(MAPS), "needs " + MAPS);
    LmdbNativeLibrary.load();
    try (LmdbStore store = LmdbStore.open(directory)) {
      store.limitReadAhead(new ReadAheadLimit(directory, 0, () -> 2 << 20));
      put(store, 1, 500_000);
      assertThat(flagsOfTheMap()).doesNotContain("rr");
      put(store, 2, 700_000);
      assertThat(flagsOfTheMap()).as("random reads are advised").contains("rr");
    }
  }

  private static void put(LmdbStore store, int key, int bytes) {
    try (StoreTxn txn = store.begin()) {
      txn.put(Space.LATEST, new byte[] {(byte) key}, ByteBuffer.allocateDirect(bytes));
      txn.commit(key);
    }
  }

  private List<String> flagsOfTheMap() throws IOException {
    String file = directory.toRealPath().resolve("data.mdb").toString();
    return Files.readAllLines(MAPS, StandardCharsets.ISO_8859_1).stream()
        .dropWhile(line -> !line.endsWith(file))
        .filter(line -> line.startsWith("VmFlags:"))
        .map(line -> List.of(line.split(" ", -1)))
        .findFirst()
        .orElseThrow();
  }
}

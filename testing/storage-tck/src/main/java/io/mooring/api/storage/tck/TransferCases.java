package io.mooring.api.storage.tck;

import static io.mooring.api.storage.tck.TckAssertions.assertEqualsModel;
import static io.mooring.api.storage.tck.TckStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.transfer.ChunkEncoder;
import io.mooring.api.storage.transfer.RecordBuffer;
import io.mooring.api.storage.transfer.RecordRange;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferWriter;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Tests transferring the content of the engine under test into another engine of the same kind. */
abstract class TransferCases extends ConcurrencyCases {

  private static final List<Table> TABLES = List.of(Table.values());

  @Test
  @Covers({"S15", "M5"})
  void aTransferGivesEqualContent() throws IOException {
    for (int chunkBytes : new int[] {1, 100, 4_096, 1 << 20}) {
      writeRandomly(new Random(chunkBytes), 400);
      assertTransfers(chunkBytes);
      store.commit(store.revision() - 40);
      assertTransfers(chunkBytes);
      reclaimTo(store.revision() - 40);
      assertTransfers(chunkBytes);
    }
  }

  @Test
  void anEmptyStoreTransfers() throws IOException {
    assertTransfers(1_000);
  }

  @Test
  @Covers("M5")
  void aTombstoneAtTheCompactRevisionIsTransferred() throws IOException {
    store.put("gone", "1").put("kept", "1").delete("gone");
    long at = store.revision();
    store.put("later", "1").commit(at);
    reclaimTo(at);
    assertTransfers(1_000);
    store.put("gone", "2").delete("gone").commit();
    assertTransfers(1_000);
  }

  @Test
  void aLargeStoreIsLoadedInSeveralBatches() throws IOException {
    byte[] payload = new byte[Volume.of(100, 1_000)];
    for (int i = 0; i < 20_000; i++) {
      new Random(i).nextBytes(payload);
      store.next().put(bytes("key" + i % 12_000), 0, payload.clone());
      if (i % 1_000 == 999) {
        store.commit();
      }
    }
    store.commit(store.revision() - 9_000);
    List<byte[]> stream = write(64 << 10);
    MvccEngine loaded = open(newDirectory());
    read(stream, loaded);
    assertThat(contentDigest(loaded)).isEqualTo(contentDigest(engine()));
  }

  @Test
  void aLargeStoreOfTransactionsIsLoaded() throws IOException {
    for (int revision = 0; revision < 3; revision++) {
      store.next();
      for (int i = 0; i < 300; i++) {
        store.put(bytes("key" + i), 0, new byte[10_000]);
      }
      store.commit();
    }
    MvccEngine loaded = open(newDirectory());
    read(write(64 << 10), loaded);
    assertThat(contentDigest(loaded)).isEqualTo(contentDigest(engine()));
  }

  @Test
  void noChunkWalksAllKeysOnTheDisk() throws IOException {
    store.put("a", "old").put("z", "old").put("at", "compaction");
    long compactRevision = store.revision();
    store.next();
    for (int i = 0; i < 10_000; i++) {
      store.put(bytes("newer" + i), 0, bytes("v"));
    }
    store.commit(compactRevision);
    engine().sync();
    List<byte[]> stream = write(Integer.MAX_VALUE);
    assertThat(stream)
        .hasSize(engine().heapResident() ? 3 : 5); // including the header and the end marker
    MvccEngine loaded = open(newDirectory());
    read(stream, loaded);
    assertThat(contentDigest(loaded)).isEqualTo(contentDigest(engine()));
  }

  /**
   * The store is modified and compacted while the ranges are read, which may happen in any order.
   */
  @Test
  void rangesAreReadFromLaterSnapshotsUnderAPin() throws IOException {
    writeRandomly(new Random(59), 300);
    store.commit(store.revision() - 50);
    while (engine().maintain()) {}
    byte[] expected = contentDigest(engine());
    ReferenceModel.Commit earlierCommit = store.model().last();
    ChunkEncoder encoder = new ChunkEncoder();
    List<byte[]> stream = new ArrayList<>(List.of(encoder.header()));
    try (PinRegistry.Pin pin =
        pins.pin(earlierCommit.compactRevision(), "transfer", Long.MAX_VALUE)) {
      List<RecordRange> ranges;
      List<RecordBuffer> tables;
      try (Snapshot first = engine().snapshot()) {
        ranges = RecordRange.all(first, 1_000);
        tables = readRange(records -> ranges.get(0).read(first, records));
      }
      assertThat(ranges).hasSizeGreaterThan(4);
      List<RecordBuffer> versions = new ArrayList<>();
      for (int i = ranges.size() - 1; i > 0; i--) {
        RecordRange range = ranges.get(i);
        versions.addAll(0, readRange(records -> readAfterChanges(range, records)));
      }
      tables.forEach(records -> stream.add(encoder.chunk(records)));
      versions.forEach(records -> stream.add(encoder.chunk(records)));
      stream.add(encoder.end());
      assertThat(pin.broken()).isFalse();
    }
    assertThat(encoder.contentDigest()).isEqualTo(expected);
    MvccEngine loaded = open(newDirectory());
    read(stream, loaded);
    assertThat(loaded.state().revision()).isEqualTo(earlierCommit.revision());
    assertThat(contentDigest(loaded)).isEqualTo(expected);
  }

  private static List<RecordBuffer> readRange(Predicate<RecordBuffer> readChunk) {
    List<RecordBuffer> buffers = new ArrayList<>();
    do {
      buffers.add(new RecordBuffer(400));
    } while (!readChunk.test(buffers.getLast()));
    return buffers;
  }

  private boolean readAfterChanges(RecordRange range, RecordBuffer records) {
    writeRandomly(new Random(store.revision()), 3);
    store.commit(Math.max(store.model().last().compactRevision(), store.revision() - 5));
    engine().maintain();
    try (Snapshot later = engine().snapshot()) {
      return range.read(later, records);
    }
  }

  @Test
  void splitKeysDivideAStoreOnDiskIntoRanges() {
    store.next();
    for (int i = 0; i < 20_000; i++) {
      store.put(bytes("key" + i), 0, bytes("v"));
    }
    store.commit();
    while (engine().maintain()) {}
    try (Snapshot snapshot = engine().snapshot()) {
      List<byte[]> keys = snapshot.splitKeys(2_000);
      assertThat(keys.size()).isGreaterThanOrEqualTo(engine().heapResident() ? 0 : 4);
      byte[] from = {};
      for (byte[] to : keys) {
        assertThat(snapshot.count(from, to, Long.MAX_VALUE)).isGreaterThanOrEqualTo(2_000);
        from = to;
      }
    }
  }

  @Test
  @Covers({"B87", "B92", "S16"})
  void aDamagedStreamIsRefusedWithAReason() throws IOException {
    writeRandomly(new Random(61), 120);
    List<byte[]> whole = write(500);
    Random random = new Random(67);
    for (int i = 0; i < 60; i++) {
      List<byte[]> corrupt = new ArrayList<>(whole);
      int at = random.nextInt(corrupt.size());
      byte[] chunk = corrupt.get(at).clone();
      chunk[random.nextInt(chunk.length)] ^= (byte) (1 << random.nextInt(8));
      corrupt.set(at, chunk);
      assertRejected(corrupt, "corrupted|format version");
    }
    assertRejected(whole.subList(0, whole.size() - 1), "truncated after chunk");
    assertRejected(whole.subList(1, whole.size()), "header|magic");
    assertRejected(without(whole, 2), "received chunk 3, expected chunk 2");
    List<byte[]> longer = new ArrayList<>(whole);
    longer.add(whole.get(1));
    assertRejected(longer, "trailing bytes|after the end marker");
    List<byte[]> cut = new ArrayList<>(whole);
    cut.set(3, Arrays.copyOf(cut.get(3), cut.get(3).length - 7));
    assertRejected(cut, "chunk 3");
  }

  private static List<byte[]> without(List<byte[]> chunks, int index) {
    List<byte[]> rest = new ArrayList<>(chunks);
    rest.remove(index);
    return rest;
  }

  private void assertRejected(List<byte[]> chunks, String reason) {
    assertThatThrownBy(
            () -> {
              try (TransferReader reader = TransferReader.verifying()) {
                chunks.forEach(reader::accept);
                reader.finish();
              }
            })
        .isInstanceOfSatisfying(
            EngineException.class,
            e ->
                assertThat(e.kind())
                    .isIn(EngineException.Kind.CORRUPT, EngineException.Kind.INCOMPATIBLE))
        .hasMessageFindingMatch(reason);
  }

  private void writeRandomly(Random random, int revisions) {
    for (int i = 0; i < revisions; i++) {
      byte[] key = bytes("key" + random.nextInt(70));
      store.next();
      if (store.model().aliveAt(key, Long.MAX_VALUE) != null && random.nextInt(3) == 0) {
        store.delete(key);
      } else {
        store.put(key, random.nextInt(3), bytes("v" + random.nextInt()));
      }
      Table table = TABLES.get(random.nextInt(TABLES.size()));
      store.row(table, bytes("row" + random.nextInt(10)), bytes("" + i));
      if (random.nextInt(5) == 0) {
        store.commit();
      }
    }
    store.commit();
  }

  private void assertTransfers(int chunkBytes) throws IOException {
    MvccEngine loaded = open(newDirectory());
    read(write(chunkBytes), loaded);
    assertEqualsModel(loaded, store.model());
    assertThat(contentDigest(loaded)).isEqualTo(contentDigest(engine()));
    // The loaded store can be used like any other.
    TckStore copy = new TckStore(loaded, store.model());
    assertThat(copy.engine().sync()).isEqualTo(store.model().last().appliedIndex());
    loaded.close();
  }

  private List<byte[]> write(int chunkBytes) {
    List<byte[]> chunks = new ArrayList<>();
    try (Snapshot snapshot = engine().snapshot()) {
      TransferWriter writer = new TransferWriter(snapshot, chunkBytes);
      byte[] chunk;
      while ((chunk = writer.nextChunk()) != null) {
        chunks.add(chunk);
      }
    }
    return chunks;
  }

  private static void read(List<byte[]> chunks, MvccEngine into) {
    try (TransferReader reader = TransferReader.into(into)) {
      chunks.forEach(reader::accept);
      assertThat(reader.complete()).isTrue();
      assertThat(reader.finish().appliedIndex()).isEqualTo(into.state().appliedIndex());
    }
  }

  /**
   * Returns the SHA-256 digest of all readable content. Equal content has the same digest on every
   * engine.
   */
  public static byte[] contentDigest(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot()) {
      TransferWriter writer = new TransferWriter(snapshot, 1 << 20);
      while (writer.nextChunk() != null) {}
      return writer.contentDigest();
    }
  }
}

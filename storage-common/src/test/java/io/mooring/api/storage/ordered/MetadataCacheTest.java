package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.tck.Seeds;
import io.mooring.api.storage.tck.TckStore;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataCacheTest {

  private static final byte[] KEY = {'k'};

  /** "Aa" and "BB" have the same hash code, so these keys share buckets and tags. */
  @ParameterizedTest
  @ValueSource(ints = {1_100, 8_000, 1 << 20})
  void aHitIsAlwaysTheNewestChangeAndTheLimitHolds(int maxBytes) {
    Seeds.run(
        3,
        random -> {
          MetadataCache cache = new MetadataCache(maxBytes);
          Map<String, Row> newest = new HashMap<>();
          int hits = 0;
          long main = 1;
          for (int step = 0; step < 5_000; step++) {
            int number = random.nextInt(150);
            String name = "x".repeat(2 * number) + (random.nextBoolean() ? "Aa" : "BB");
            byte[] key = TckStore.bytes(name);
            Row before = newest.get(name);
            Row cached = cache.get(key);
            if (cached != null) {
              hits++;
              assertDescribes(cached, before);
            }
            main += 1L << random.nextInt(40);
            long version = random.nextInt(20) == 0 ? 0 : 1 + random.nextInt(300);
            long lease = random.nextBoolean() ? 0 : random.nextLong();
            Version change =
                new Version(key, 1 + main / 2, main, random.nextInt(200), version, lease, null);
            Links links = before == null ? Links.NONE : Links.after(before, 0);
            Row row = new Row(change, random.nextInt(1 << 20), links, random.nextInt(20) == 0);
            cache.update(row);
            newest.put(name, row);
            assertThat(cache.usedBytes()).isLessThanOrEqualTo(maxBytes);
          }
          assertThat(hits).isPositive();
          newest.values().forEach(row -> cache.remove(row.key));
          assertThat(cache.usedBytes()).isZero();
        });
  }

  private static void assertDescribes(Row cached, Row newest) {
    assertThat(newest.tombstone() || newest.mayHaveStoredTombstone).isFalse();
    assertThat(whatAWriteTakesFrom(cached)).isEqualTo(whatAWriteTakesFrom(newest));
  }

  private static List<Object> whatAWriteTakesFrom(Row row) {
    Links next = Links.after(row, 0);
    return List.of(
        ByteBuffer.wrap(row.key),
        row.createRevision,
        row.version,
        row.leaseId,
        next.previousMain,
        next.previousSub,
        next.previousBytes,
        next.level,
        LongBuffer.wrap(next.ancestors));
  }

  @Test
  void keysThatFitAreAllKept() {
    MetadataCache cache = new MetadataCache(1 << 20);
    for (int i = 0; i < 5_000; i++) {
      cache.update(new Row(new Version(instance(i), 2, 2, i, 1, 0, null), 9, Links.NONE, false));
    }
    assertThat(IntStream.range(0, 5_000).filter(i -> cache.get(instance(i)) == null)).isEmpty();
  }

  private static byte[] instance(int number) {
    return TckStore.bytes("/services/shop/" + number);
  }

  @Test
  void aDiscardedBatchLeavesNothingBehind() {
    try (MvccEngine engine = new HeapHarness(HeapHarness.tiny(), false).open(config(1 << 30))) {
      WriteBatch first = engine.begin();
      first.put(new Revision(2, 0), KEY, 2, 1, 7, new byte[1]);
      first.commit(1, 1, 2, -1);
      WriteBatch dropped = engine.begin();
      dropped.put(new Revision(3, 0), KEY, 2, 2, 8, new byte[1]);
      assertThat(dropped.latest(KEY, false).leaseId()).isEqualTo(8);
      assertThat(dropped.get(KEY, 2, false).leaseId()).isEqualTo(7);
      dropped.discard();

      WriteBatch next = engine.begin();
      assertThat(next.latest(KEY, false).leaseId()).isEqualTo(7);
      next.discard();
    }
  }

  /** The put would otherwise create the key anew, and the member would differ from the others. */
  @Test
  void aVersionThatTheStoreHasLostIsDamage() {
    HeapStore store = new HeapStore(new HeapStore.Disk(), false);
    try (OrderedEngine engine =
        OrderedEngine.openWithoutThread("heap", config(1 << 30), HeapHarness.eager(), store)) {
      engine.begin().commit(1, 1, 1, -1);
      WriteBatch batch = engine.begin();
      batch.put(new Revision(2, 0), KEY, 2, 1, 0, new byte[1]);
      batch.commit(2, 1, 2, -1);
      engine.sync();
      try (StoreTxn txn = store.begin()) {
        txn.delete(Space.LATEST, KEY);
        txn.commit(2);
      }

      assertThatThrownBy(() -> engine.begin().latest(KEY, true))
          .isInstanceOfSatisfying(
              EngineException.class,
              fault -> assertThat(fault.kind()).isEqualTo(EngineException.Kind.CORRUPT));
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {32, 256, 1_024, 2_048, 4_096, 65_536})
  void allCachesFitIntoWhatAMemberSetsAside(long heapMib) {
    long heapBytes = heapMib << 20;
    OrderedProfile profile = OrderedProfile.eager(Math.min(64 << 20, heapBytes / 16));
    EngineConfig byOption = config(heapBytes).withOptions(Map.of("cache-bytes", "2MiB"));

    assertThat(sum(CacheSizes.of(config(heapBytes), profile))).isLessThanOrEqualTo(heapBytes / 32);
    assertThat(sum(CacheSizes.of(byOption, OrderedProfile.eager(2 << 20)))).isEqualTo(1 << 20);
  }

  private static long sum(CacheSizes sizes) {
    return sizes.rowBytes() + sizes.filterBytes() + sizes.metadataBytes();
  }

  private static EngineConfig config(long heapBytes) {
    return EngineConfig.of(Path.of("metadata"), fault -> {}, new PinRegistry(), 0, heapBytes);
  }
}

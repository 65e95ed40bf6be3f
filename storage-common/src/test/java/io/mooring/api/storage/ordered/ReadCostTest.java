package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.tck.ReferenceModel;
import io.mooring.api.storage.tck.TckStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What a read of old revisions or a compaction costs in calls to the store does not depend on the
 * length of the history.
 */
class ReadCostTest {

  private static final int REVISIONS = 10_000;
  private static final int MAX_CALLS = 100;

  private final Thread reader = Thread.currentThread();
  private int calls;
  private int gets;

  @Test
  void anOldVersionOfAHotKey() {
    assertFewCalls((snapshot, revision) ->
        assertThat(snapshot.get(TckStore.bytes("hot"), revision, true).modRevision())
            .isEqualTo(revision));
  }

  @Test
  void tenChangesOfMany() {
    assertFewCalls((snapshot, revision) -> {
      int count = 0;
      try (ChangeCursor changes = snapshot.changes(revision, revision + 9)) {
        while (changes.next()) {
          count++;
        }
      }
      assertThat(count).isEqualTo(10);
    });
  }

  @Test
  void aCountAtAnOldRevisionDoesNotScanAllLaterChanges() {
    try (OrderedEngine engine = openCounted("inline", HeapHarness.eager())) {
      TckStore store = new TckStore(engine, new ReferenceModel());
      int keys = 4_000;
      for (int i = 0; i < keys + keys / 2; i++) {
        store.put("k" + i * 7 % (keys + 500), "v");
        if (i % 10 == 9) {
          store.commit();
          while (engine.maintain()) {}
        }
      }
      settle(engine);
      try (Snapshot snapshot = engine.snapshot()) {
        calls = 0;
        assertThat(snapshot.count(new byte[0], null, keys + 1)).isEqualTo(keys);
        assertThat(calls).as("each of the 2,000 later changes takes several").isLessThan(keys);
      }
    }
  }

  @Test
  void anOldKeyIsDescribedWithoutReadingItsHistory() {
    try (OrderedEngine engine = openCounted("inline")) {
      TckStore store = new TckStore(engine, new ReferenceModel());
      store.put("k", "old").put("k", "new").commit();
      settle(engine);
      try (Snapshot snapshot = engine.snapshot();
          VersionCursor cursor = snapshot.range(new byte[0], null, 2)) {
        gets = 0;
        assertThat(cursor.next()).isTrue();
        assertThat(cursor.modRevision()).isEqualTo(2);
        assertThat(cursor.version()).isOne();
        assertThat(gets).isZero();
        assertThat(cursor.payload()).isEqualTo(ByteBuffer.wrap(TckStore.bytes("old")));
        assertThat(gets).isOne();
      }
    }
  }

  @Test
  void thePreviousValueOfAChangeTakesOneLookup() {
    assertFewCalls((snapshot, revision) -> {
      try (ChangeCursor changes = snapshot.changes(revision + 1, revision + 1)) {
        assertThat(changes.next()).isTrue();
        gets = 0;
        assertThat(changes.previousPayload(snapshot)).isEqualTo(TckStore.bytes("v"));
        assertThat(gets).isOne();
      }
    });
  }

  /** Moves all changes from the heap to the store. */
  private static void settle(OrderedEngine engine) {
    engine.defragment();
    while (engine.maintain()) {}
  }

  @Test
  @Tag("gate")
  void aCompactionCostsWhatItDrops() {
    assertThat(callsToDropTheOldest(8_000)).isLessThan(callsToDropTheOldest(800) * 3 / 2);
  }

  /** The store has so many past keys of 8 KiB, and no other. */
  private int callsToDropTheOldest(int keys) {
    try (OrderedEngine engine = openCounted("auto")) {
      TckStore store = new TckStore(engine, new ReferenceModel());
      comeAndGo(store, keys, new byte[8 << 10]);
      engine.defragment();
      calls = 0;
      store.commit(400);
      engine.defragment();
      assertThat(engine.reclaimedRevision()).isEqualTo(400);
      return calls;
    }
  }

  @Test
  @Tag("gate")
  void aTruncationKeepsPaceWithTheWrites() {
    try (OrderedEngine engine = openCounted("inline")) {
      TckStore store = new TckStore(engine, new ReferenceModel());
      comeAndGo(store, 80_000, new byte[0]);
      engine.defragment();
      store.commit(20_000);
      comeAndGo(store, 12_000, new byte[0]);
      assertThat(engine.reclaimedRevision()).isEqualTo(20_000);
    }
  }

  private OrderedEngine openCounted(String layout) {
    return openCounted(layout, OrderedProfile.eager(1 << 20));
  }

  private OrderedEngine openCounted(String layout, OrderedProfile profile) {
    EngineConfig config =
        EngineConfig.of(Path.of("unused"), fault -> {}, new PinRegistry())
            .withOptions(Map.of("value-layout", layout));
    OrderedStore counted = counting(OrderedStore.class, new HeapStore(new HeapStore.Disk(), false));
    return OrderedEngine.openWithoutThread(
        "heap", config, profile, ValueLayout.of(config), counted);
  }

  private static void comeAndGo(TckStore store, int keys, byte[] value) {
    for (int i = 1; i <= keys; i++) {
      String key = "k" + store.revision();
      store.next().put(TckStore.bytes(key), 0, value).delete(key);
      if (i % 400 == 0) {
        store.commit();
        store.engine().sync();
      }
    }
  }

  private void assertFewCalls(ObjLongConsumer<Snapshot> read) {
    EngineConfig config =
        EngineConfig.of(
            Path.of("unused"),
            cause -> {
              throw cause;
            },
            new PinRegistry());
    HeapStore.Disk disk = new HeapStore.Disk();
    try (MvccEngine engine =
        OrderedEngine.open("heap", config, HeapHarness.tiny(), new HeapStore(disk, false))) {
      TckStore store = new TckStore(engine, new ReferenceModel());
      for (int i = 1; i <= REVISIONS; i++) {
        store.put("hot", "v");
        if (i % 100 == 0) {
          store.commit();
        }
      }
      engine.sync();
    }
    // Reopened, so that every read reaches the store and none finds a recent change in the heap.
    OrderedStore counted = counting(OrderedStore.class, new HeapStore(disk, false));
    try (MvccEngine engine = OrderedEngine.open("heap", config, HeapHarness.tiny(), counted)) {
      try (Snapshot snapshot = engine.snapshot()) {
        for (long revision = 2; revision < REVISIONS / 2; revision += 97) {
          calls = 0;
          read.accept(snapshot, revision);
          assertThat(calls).as("calls for revision %s", revision).isBetween(1, MAX_CALLS);
        }
      }
    }
  }

  /** Counts the reader's calls of a store, of its views and of their cursors. */
  private <T> T counting(Class<T> type, Object target) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (reader.equals(Thread.currentThread())) {
            calls++;
            gets += method.getName().equals("get") ? 1 : 0;
          }
          Object result = method.invoke(target, arguments);
          Class<?> returned = method.getReturnType();
          return returned == StoreView.class || returned == StoreCursor.class
              ? counting(returned, result)
              : result;
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}

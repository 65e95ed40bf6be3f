package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.tck.ReferenceModel;
import io.mooring.api.storage.tck.TckStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Test;

/** A read of old revisions costs a few calls to the store, however long the history is. */
class ReadCostTest {

  private static final int REVISIONS = 10_000;
  private static final int MAX_CALLS = 100;

  private final Thread reader = Thread.currentThread();
  private int calls;

  @Test
  void anOldVersionOfAHotKey() {
    assertFewCalls(
        (snapshot, revision) ->
            assertThat(snapshot.get(TckStore.bytes("hot"), revision, true).modRevision())
                .isEqualTo(revision));
  }

  @Test
  void tenChangesOfMany() {
    assertFewCalls(
        (snapshot, revision) -> {
          int count = 0;
          try (ChangeCursor changes = snapshot.changes(revision, revision + 9)) {
            while (changes.next()) {
              count++;
            }
          }
          assertThat(count).isEqualTo(10);
        });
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

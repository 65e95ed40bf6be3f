package io.mooring.catalogue;

import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes an index match the store by reading the followed keys, for when their events are not known.
 *
 * <p>It reads in slices, each from the newest state. So it needs no history and no pin, and a
 * compaction cannot disturb it. A key that changes meanwhile is corrected by its event, which the
 * catalogue applies afterwards.
 */
final class Reload {

  private static final int SLICE_KEYS = 1_000;

  private final CatalogueIndex index;
  private final Supplier<View> store;
  private final BooleanSupplier stopped;
  private final long revision;

  /**
   * Prepares a reload.
   *
   * @param revision one that the store has reached; all later events will be applied
   */
  Reload(CatalogueIndex index, Supplier<View> store, BooleanSupplier stopped, long revision) {
    this.index = index;
    this.store = store;
    this.stopped = stopped;
    this.revision = revision;
  }

  /** Deletes the keys of the index that the store has lost. */
  void removeAbsent() {
    List<byte[]> known = index.keys();
    for (int from = 0; from < known.size() && !stopped.getAsBoolean(); from += SLICE_KEYS) {
      removeAbsent(known.subList(from, Math.min(known.size(), from + SLICE_KEYS)));
    }
  }

  private void removeAbsent(List<byte[]> slice) {
    try (Snapshot snapshot = store.get().engine().snapshot()) {
      for (byte[] key : slice) {
        if (snapshot.get(key, Long.MAX_VALUE, false) == null) {
          index.delete(key, revision);
        }
      }
    }
  }

  /** Puts the keys of a range that the index does not have in their newest version. */
  void read(KeyRange range) {
    byte[] from = range.from();
    while (from != null && !stopped.getAsBoolean()) {
      from = readSlice(from, range.to());
    }
  }

  /** Returns the first key of the next slice, or null at the end. */
  private byte @Nullable [] readSlice(byte[] from, byte @Nullable [] to) {
    try (Snapshot snapshot = store.get().engine().snapshot();
        VersionCursor cursor = snapshot.range(from, to, Long.MAX_VALUE)) {
      for (int count = 0; ; count++) {
        VersionCursor.Step step = cursor.step();
        if (step == VersionCursor.Step.END) {
          return null;
        }
        byte[] key = copy(cursor.key());
        if (count == SLICE_KEYS) {
          return key;
        }
        if (step == VersionCursor.Step.VERSION && !index.has(key, cursor.modRevision())) {
          byte[] value = KeyValueCodec.parse(cursor.payload()).getValue().toByteArray();
          index.put(key, value, cursor.leaseId(), cursor.modRevision(), revision);
        }
      }
    }
  }

  private static byte[] copy(ByteBuffer borrowed) {
    byte[] bytes = new byte[borrowed.remaining()];
    borrowed.get(borrowed.position(), bytes);
    return bytes;
  }
}

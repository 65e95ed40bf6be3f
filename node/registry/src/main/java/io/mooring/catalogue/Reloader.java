package io.mooring.catalogue;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Synchronizes an index with the store by scanning the followed keys. It is used when their events
 * are unavailable.
 *
 * <p>The scan proceeds in slices, each read from the latest state. It therefore needs neither old
 * revisions nor a pinned snapshot, and compaction cannot disrupt it. A key that changes during the
 * scan is corrected by its event, which the catalog applies afterward.
 *
 * <p>If not all instances fit, the insertion order determines which are omitted. The namespace that
 * needs the least memory goes first, and within a namespace, the oldest key goes first. As a
 * result, only the newest instances of the largest namespaces are omitted.
 */
final class Reloader {

  private static final int KEYS_PER_SLICE = 1_000;

  /**
   * The approximate heap overhead of a key being sorted, or of an instance, excluding
   * variable-length data.
   */
  private static final int FIXED_BYTES = 128;

  /** A command whose delete events were not queued, starting after {@code fromRevision}. */
  record LargeDelete(long fromRevision, Deletion deletion) {}

  private final CatalogueIndex index;
  private final Sources sources;
  private final Supplier<View> store;
  private final BooleanSupplier stopped;
  private final long revision;
  private final long maxSortedBytes;
  private final Iterable<LargeDelete> largeDeletes;

  /** The estimated size of the instances that are missing from the index, by namespace. */
  private final Map<Namespace, Long> missingBytes = new HashMap<>();

  /**
   * Prepares a {@link #load}, {@link #catchUp} or {@link #refill}.
   *
   * @param revision a revision that the store has reached; all later events will be applied
   *     afterward
   * @param maxSortedBytes the heap budget for sorting keys; a smaller budget requires more scans
   */
  Reloader(
      CatalogueIndex index,
      Supplier<View> store,
      BooleanSupplier stopped,
      long revision,
      long maxSortedBytes,
      Iterable<LargeDelete> largeDeletes) {
    this.largeDeletes = largeDeletes;
    this.index = index;
    this.sources = index.sources();
    this.store = store;
    this.stopped = stopped;
    this.revision = revision;
    this.maxSortedBytes = maxSortedBytes;
  }

  /**
   * Performs the initial load of an index that has not been published yet. Usually all keys fit,
   * and one pass is enough.
   */
  void load() {
    index.clear(revision); // an earlier attempt may have failed
    index.beginReload(revision);
    index.shares().beginUnordered();
    try {
      scan(
          sources.ranges(),
          (key, cursor) -> {
            if (!index.isIncomplete()) {
              put(key, cursor);
            }
          });
    } finally {
      index.shares().endUnordered();
    }
    if (index.isIncomplete()) {
      index.clear(revision);
      catchUp();
    }
  }

  /** Applies everything that changed while events were being missed. */
  void catchUp() {
    index.beginReload(revision);
    removeAbsent();
    scan(
        sources.ranges(),
        (key, cursor) -> {
          if (index.isUpToDate(key, cursor.modRevision())) {
            return;
          }
          if (index.isMissingInstance(key)) {
            countMissing(key, cursor);
          } else {
            put(key, cursor);
          }
        });
    addMissing(Long.MAX_VALUE);
  }

  /**
   * Adds the omitted instances that now fit. No events were missed, so the change history remains
   * complete.
   */
  void refill() {
    NamespaceSet incomplete = index.shares().incomplete();
    index.shares().beginRefill();
    scan(
        sources.ranges(),
        (key, cursor) -> {
          if (incomplete.contains(sources.namespaceOf(key)) && index.isMissingInstance(key)) {
            countMissing(key, cursor);
          }
        });
    addMissing(revision);
  }

  /**
   * Removes indexed keys that no longer exist in the store, except those whose delete event is
   * still to come.
   */
  private void removeAbsent() {
    visitInSlices(
        index.keys(),
        (key, snapshot) -> {
          if (snapshot.get(key, Long.MAX_VALUE, false) == null && !isDeletedLater(key, snapshot)) {
            index.delete(key, revision, largeDeleteOf(key, snapshot));
          }
        });
  }

  /** Returns whether the indexed version of a key still existed at the reload's revision. */
  private boolean isDeletedLater(byte[] key, Snapshot snapshot) {
    if (revision < snapshot.state().compactRevision() || revision >= snapshot.state().revision()) {
      return false;
    }
    Version version = snapshot.get(key, revision, false);
    return version != null && index.isUpToDate(key, version.modRevision());
  }

  /** Returns the latest large delete that removed a key, or null if the history shows none. */
  private @Nullable Deletion largeDeleteOf(byte[] key, Snapshot snapshot) {
    Deletion found = null;
    for (LargeDelete delete : largeDeletes) {
      if (delete.fromRevision >= snapshot.state().compactRevision()
          && delete.deletion.revision() <= snapshot.state().revision()
          && snapshot.get(key, delete.fromRevision, false) != null
          && snapshot.get(key, delete.deletion.revision(), false) == null) {
        found = delete.deletion;
      }
    }
    return found;
  }

  private void countMissing(byte[] key, VersionCursor cursor) {
    long bytes = (long) FIXED_BYTES + cursor.payload().remaining();
    missingBytes.merge(sources.namespaceOf(key), bytes, Long::sum);
  }

  /**
   * Adds the missing instances, except for those created after the reload's revision or modified
   * after {@code maxModRevision}, which are left to their events.
   */
  private void addMissing(long maxModRevision) {
    missingBytes.entrySet().stream()
        .sorted(Map.Entry.comparingByValue())
        .forEach(missing -> addOldestFirst(missing.getKey(), maxModRevision));
  }

  private void addOldestFirst(Namespace namespace, long maxModRevision) {
    List<KeyRange> ranges =
        namespace.isDefault()
            ? sources.ranges()
            : List.of(KeyRange.ofPrefix(ByteString.copyFromUtf8(namespace.root() + "/")));
    BooleanSupplier isFull = () -> index.shares().incomplete().contains(namespace);
    AgedKey last = null;
    do {
      OldestKeysBatch oldest = new OldestKeysBatch(last);
      scan(
          ranges,
          (key, cursor) -> {
            if (cursor.createRevision() <= revision
                && sources.namespaceOf(key).equals(namespace)
                && index.isMissingInstance(key)) {
              oldest.offer(new AgedKey(cursor.createRevision(), key));
            }
          });
      visitInSlices(
          oldest.keys(),
          (key, snapshot) -> {
            Version found = isFull.getAsBoolean() ? null : snapshot.get(key, Long.MAX_VALUE, true);
            if (found != null && found.modRevision() <= maxModRevision) {
              index.put(key, valueOf(found), found.leaseId(), found.modRevision(), revision);
            }
          });
      last = oldest.continuation();
    } while (last != null && !isFull.getAsBoolean() && !stopped.getAsBoolean());
  }

  /** A key and its create revision. */
  @SuppressWarnings("ArrayRecordComponent") // compared only by OLDEST_FIRST
  private record AgedKey(long createRevision, byte[] key) {
    static final Comparator<AgedKey> OLDEST_FIRST =
        Comparator.comparingLong(AgedKey::createRevision)
            .thenComparing(AgedKey::key, Arrays::compareUnsigned);

    int sizeBytes() {
      return FIXED_BYTES + key.length;
    }
  }

  /** Selects the oldest keys after a given one, up to the heap budget for sorting. */
  private final class OldestKeysBatch {
    private final @Nullable AgedKey after;
    private final NavigableSet<AgedKey> selected = new TreeSet<>(AgedKey.OLDEST_FIRST);
    private long bytes;
    private @Nullable AgedKey oldestDropped;

    OldestKeysBatch(@Nullable AgedKey after) {
      this.after = after;
    }

    void offer(AgedKey key) {
      boolean inEarlierBatch = after != null && AgedKey.OLDEST_FIRST.compare(key, after) <= 0;
      boolean inLaterBatch =
          oldestDropped != null && AgedKey.OLDEST_FIRST.compare(key, oldestDropped) > 0;
      if (inEarlierBatch || inLaterBatch) {
        return;
      }
      selected.add(key);
      bytes += key.sizeBytes();
      while (bytes > maxSortedBytes && selected.size() > 1) {
        AgedKey newest = selected.last();
        selected.remove(newest);
        bytes -= newest.sizeBytes();
        oldestDropped = newest;
      }
    }

    List<byte[]> keys() {
      List<byte[]> keys = new ArrayList<>();
      selected.forEach(aged -> keys.add(aged.key));
      return keys;
    }

    /** Returns the key after which the next batch starts, or null if this batch is the last. */
    @Nullable AgedKey continuation() {
      return oldestDropped == null ? null : selected.last();
    }
  }

  private void put(byte[] key, VersionCursor cursor) {
    if (!index.isUpToDate(key, cursor.modRevision())) {
      byte[] value = KeyValueCodec.parse(cursor.payload()).getValue().toByteArray();
      index.put(key, value, cursor.leaseId(), cursor.modRevision(), revision);
    }
  }

  /**
   * Reads the latest version of a key, including its payload, or returns null if the key is absent.
   */
  static @Nullable Version newestVersion(View store, byte[] key) {
    try (Snapshot snapshot = store.engine().snapshot()) {
      return snapshot.get(key, Long.MAX_VALUE, true);
    }
  }

  /** Returns the value of a version that was read with its payload. */
  static byte[] valueOf(Version version) {
    byte[] payload = Check.present(version.payload(), "version was read without its payload");
    return KeyValueCodec.parse(payload).getValue().toByteArray();
  }

  private void visitInSlices(List<byte[]> keys, BiConsumer<byte[], Snapshot> visitor) {
    for (int from = 0; from < keys.size() && !stopped.getAsBoolean(); from += KEYS_PER_SLICE) {
      try (Snapshot snapshot = store.get().engine().snapshot()) {
        for (byte[] key : keys.subList(from, Math.min(keys.size(), from + KEYS_PER_SLICE))) {
          visitor.accept(key, snapshot);
        }
      }
    }
  }

  /** Visits the latest version of each key in the ranges. */
  private void scan(List<KeyRange> ranges, BiConsumer<byte[], VersionCursor> visitor) {
    for (KeyRange range : ranges) {
      byte[] from = range.from();
      while (from != null && !stopped.getAsBoolean()) {
        from = scanSlice(from, range.to(), visitor);
      }
    }
  }

  /** Returns the first key of the next slice, or null at the end. */
  private byte @Nullable [] scanSlice(
      byte[] from, byte @Nullable [] to, BiConsumer<byte[], VersionCursor> visitor) {
    try (Snapshot snapshot = store.get().engine().snapshot();
        VersionCursor cursor = snapshot.range(from, to, Long.MAX_VALUE)) {
      for (int count = 0; ; count++) {
        VersionCursor.Step step = cursor.step();
        if (step == VersionCursor.Step.END) {
          return null;
        }
        byte[] key = Buffers.toArray(cursor.key());
        if (count == KEYS_PER_SLICE) {
          return key;
        }
        if (step == VersionCursor.Step.VERSION) {
          visitor.accept(key, cursor);
        }
      }
    }
  }
}

package io.mooring.catalogue;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.base.Check;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import java.nio.ByteBuffer;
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
 * Makes an index match the store by reading the followed keys, for when their events are not known.
 *
 * <p>It reads in slices, each from the newest state. So it needs no history and no pin, and a
 * compaction cannot disturb it. A key that changes meanwhile is corrected by its event, which the
 * catalogue applies afterwards.
 *
 * <p>Where not all instances may fit, the order decides which are left out. The namespace that asks
 * for the least goes first, and within a namespace the oldest key. So only the newest instances of
 * the largest namespaces are left out.
 */
final class Reload {

  private static final int SLICE_KEYS = 1_000;

  /** Roughly the heap of a key that waits for its turn, or of an instance, without their texts. */
  private static final int FIXED_BYTES = 128;

  private final CatalogueIndex index;
  private final Sources sources;
  private final Supplier<View> store;
  private final BooleanSupplier stopped;
  private final long revision;
  private final long maxSortedBytes;

  /** By namespace, the size of the keys of instances that the index lacks. */
  private final Map<Namespace, Long> missingBytes = new HashMap<>();

  /**
   * Prepares one of the three kinds of reload.
   *
   * @param revision one that the store has reached; all later events will be applied
   * @param maxSortedBytes heap for putting keys in order; with less, it reads them more often
   */
  Reload(
      CatalogueIndex index,
      Supplier<View> store,
      BooleanSupplier stopped,
      long revision,
      long maxSortedBytes) {
    this.index = index;
    this.sources = index.sources();
    this.store = store;
    this.stopped = stopped;
    this.revision = revision;
    this.maxSortedBytes = maxSortedBytes;
  }

  /** Fills an index that has published nothing. Mostly all keys fit, and one pass is enough. */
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

  /** Finds all that has changed while events were missed. */
  void catchUp() {
    index.beginReload(revision);
    removeAbsent();
    scan(
        sources.ranges(),
        (key, cursor) -> {
          if (index.has(key, cursor.modRevision())) {
            return;
          }
          if (index.lacksInstance(key)) {
            countMissing(key, cursor);
          } else {
            put(key, cursor);
          }
        });
    addMissing(Long.MAX_VALUE);
  }

  /** Adds the left-out instances that fit again. No event was missed, so readers lose nothing. */
  void refill() {
    NamespaceSet incomplete = index.shares().incomplete();
    index.shares().beginRefill();
    scan(
        sources.ranges(),
        (key, cursor) -> {
          if (incomplete.contains(sources.namespaceOf(key)) && index.lacksInstance(key)) {
            countMissing(key, cursor);
          }
        });
    addMissing(revision);
  }

  /** Deletes the keys of the index that the store has lost. */
  private void removeAbsent() {
    inSlices(
        index.keys(),
        (key, snapshot) -> {
          if (snapshot.get(key, Long.MAX_VALUE, false) == null) {
            index.delete(key, revision);
          }
        });
  }

  private void countMissing(byte[] key, VersionCursor cursor) {
    long bytes = (long) FIXED_BYTES + cursor.payload().remaining();
    missingBytes.merge(sources.namespaceOf(key), bytes, Long::sum);
  }

  /**
   * Adds missing instances, but leaves those that were written after a revision to their events.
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
    Aged last = null;
    do {
      Oldest oldest = new Oldest(last);
      scan(
          ranges,
          (key, cursor) -> {
            if (sources.namespaceOf(key).equals(namespace) && index.lacksInstance(key)) {
              oldest.offer(new Aged(cursor.createRevision(), key));
            }
          });
      inSlices(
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

  /** A key with its age. */
  @SuppressWarnings("ArrayRecordComponent") // compared only by OLDEST_FIRST
  private record Aged(long createRevision, byte[] key) {
    static final Comparator<Aged> OLDEST_FIRST =
        Comparator.comparingLong(Aged::createRevision)
            .thenComparing(Aged::key, Arrays::compareUnsigned);

    int sizeBytes() {
      return FIXED_BYTES + key.length;
    }
  }

  /** Selects the oldest keys after a given one, as many as the heap for sorting holds. */
  private final class Oldest {
    private final @Nullable Aged after;
    private final NavigableSet<Aged> selected = new TreeSet<>(Aged.OLDEST_FIRST);
    private long bytes;
    private @Nullable Aged oldestDropped;

    Oldest(@Nullable Aged after) {
      this.after = after;
    }

    void offer(Aged key) {
      boolean done = after != null && Aged.OLDEST_FIRST.compare(key, after) <= 0;
      boolean later = oldestDropped != null && Aged.OLDEST_FIRST.compare(key, oldestDropped) > 0;
      if (done || later) {
        return;
      }
      selected.add(key);
      bytes += key.sizeBytes();
      while (bytes > maxSortedBytes && selected.size() > 1) {
        Aged newest = selected.last();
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

    /** Returns the key after which a further selection begins; null if none is needed. */
    @Nullable Aged continuation() {
      return oldestDropped == null ? null : selected.last();
    }
  }

  private void put(byte[] key, VersionCursor cursor) {
    if (!index.has(key, cursor.modRevision())) {
      byte[] value = KeyValueCodec.parse(cursor.payload()).getValue().toByteArray();
      index.put(key, value, cursor.leaseId(), cursor.modRevision(), revision);
    }
  }

  /** Reads one key with its payload; null if it is absent. */
  static @Nullable Version newestVersion(View store, byte[] key) {
    try (Snapshot snapshot = store.engine().snapshot()) {
      return snapshot.get(key, Long.MAX_VALUE, true);
    }
  }

  /** Returns the value of a version that was read with its payload. */
  static byte[] valueOf(Version version) {
    byte[] payload = Check.present(version.payload(), "a version without its payload");
    return KeyValueCodec.parse(payload).getValue().toByteArray();
  }

  private void inSlices(List<byte[]> keys, BiConsumer<byte[], Snapshot> visitor) {
    for (int from = 0; from < keys.size() && !stopped.getAsBoolean(); from += SLICE_KEYS) {
      try (Snapshot snapshot = store.get().engine().snapshot()) {
        for (byte[] key : keys.subList(from, Math.min(keys.size(), from + SLICE_KEYS))) {
          visitor.accept(key, snapshot);
        }
      }
    }
  }

  /** Visits the newest version of each key in some ranges. */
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
        byte[] key = copy(cursor.key());
        if (count == SLICE_KEYS) {
          return key;
        }
        if (step == VersionCursor.Step.VERSION) {
          visitor.accept(key, cursor);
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

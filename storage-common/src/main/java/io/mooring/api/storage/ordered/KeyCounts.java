package io.mooring.api.storage.ordered;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Key counts as of one commit. The key space is divided into contiguous ranges, called parts, and
 * each part has a count. To count a range of any size, a reader sums the parts inside it and scans
 * only the keys of the two parts at its ends.
 *
 * <p>The counts are not persisted. After startup, the apply thread rebuilds them in small steps
 * ({@link #advance}), and a reader scans any range that has not been counted yet. Immutable.
 */
final class KeyCounts {

  /**
   * Number of normal-sized parts that one step creates. This takes about a millisecond if the keys
   * are in memory.
   */
  private static final int PARTS_PER_STEP = 8;

  /**
   * Limits the bytes per step. A store may read values along with their keys, so large values mean
   * fewer keys per step.
   */
  private static final long MAX_STEP_BYTES = 4 << 20;

  /**
   * Large stores use larger parts rather than more of them, because each commit copies all the
   * counts.
   */
  private static final int MAX_PARTS_LOG2 = 15;

  /** Empty parts are retained until their number reaches this limit, and then all are dropped. */
  private static final int MAX_EMPTY_PARTS = 4_096;

  /** The first key of each part, which ends where the next one begins. */
  private final byte[][] starts;

  private final int[] counts;

  /**
   * The end of the last part. Keys from here on have not been counted yet. Null once all keys have
   * been counted.
   */
  private final byte @Nullable [] countedEnd;

  /** See {@link OrderedProfile#partKeys}. */
  private final int minPartKeys;

  private KeyCounts(int minPartKeys, byte[][] starts, int[] counts, byte @Nullable [] countedEnd) {
    this.minPartKeys = minPartKeys;
    this.starts = starts;
    this.counts = counts;
    this.countedEnd = countedEnd;
  }

  /**
   * Returns the initial state, in which nothing has been counted.
   *
   * @param minPartKeys see {@link OrderedProfile#partKeys}
   */
  static KeyCounts none(int minPartKeys) {
    return new KeyCounts(minPartKeys, new byte[0][], new int[0], Row.NO_BYTES);
  }

  /** Returns the initial state with the same settings, so that counting starts over. */
  KeyCounts cleared() {
    return none(minPartKeys);
  }

  /** Returns the exclusive end of a part, or null for the end of the key space. */
  private byte @Nullable [] endOf(int part) {
    return part + 1 < starts.length ? starts[part + 1] : countedEnd;
  }

  /** Returns the last part that starts at or before a key, or -1 if there is none. */
  private int partOf(byte[] key) {
    int low = 0;
    int high = starts.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(starts[middle], key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }

  /** Returns the number of parts that end at or before a key. A null key includes all parts. */
  private int partsBefore(byte @Nullable [] key) {
    if (key == null) {
      return starts.length;
    }
    int part = partOf(key);
    byte[] partEnd = part < 0 ? null : endOf(part);
    boolean whole = partEnd != null && Arrays.compareUnsigned(partEnd, key) <= 0;
    return whole ? part + 1 : Math.max(0, part);
  }

  /**
   * Counts the keys in a range.
   *
   * @param keys reads the commit that these counts describe, or a later one. Its {@link
   *     VersionReader#range} is used for keys outside whole parts
   * @param newest the main revision that these counts describe
   * @param atRevision the revision to count at, at most {@code newest}. The changes between the two
   *     revisions are scanned, unless they outnumber the keys
   */
  long count(VersionReader keys, long newest, byte[] from, byte @Nullable [] to, long atRevision) {
    int first = partOf(from);
    if (first < 0 || !Arrays.equals(starts[first], from)) {
      first++;
    }
    int last = partsBefore(to);
    if (first >= last) {
      return countByScanning(keys, from, to, atRevision);
    }
    long inside = 0;
    for (int i = first; i < last; i++) {
      inside += counts[i];
    }
    byte[] insideFrom = starts[first];
    byte[] insideTo = endOf(last - 1);
    if (atRevision < newest) {
      long added = addedSince(keys, atRevision, newest, insideFrom, insideTo, inside);
      if (added == Long.MAX_VALUE) {
        return countByScanning(keys, from, to, atRevision);
      }
      inside -= added;
    }
    long before = countByScanning(keys, from, insideFrom, atRevision);
    return before
        + inside
        + (insideTo == null ? 0 : countByScanning(keys, insideTo, to, atRevision));
  }

  /**
   * Returns the net number of keys added to a range between {@code atRevision} and {@code newest},
   * or {@link Long#MAX_VALUE} if there are more than {@code maxChanges} changes to scan.
   */
  private static long addedSince(
      VersionReader keys,
      long atRevision,
      long newest,
      byte[] from,
      byte @Nullable [] to,
      long maxChanges) {
    if (newest - atRevision > maxChanges) {
      return Long.MAX_VALUE;
    }
    long added = 0;
    long changes = 0;
    ByteBuffer start = ByteBuffer.wrap(from);
    ByteBuffer limit = to == null ? null : ByteBuffer.wrap(to);
    try (ChangeCursor cursor = keys.changes(atRevision + 1, newest)) {
      while (cursor.next()) {
        if (++changes > maxChanges) {
          return Long.MAX_VALUE;
        }
        boolean deleted = cursor.tombstone();
        if ((deleted || cursor.version() == 1)
            && Buffers.compareUnsigned(cursor.key(), start) >= 0
            && (limit == null || Buffers.compareUnsigned(cursor.key(), limit) < 0)) {
          added += deleted ? -1 : 1;
        }
      }
    }
    return added;
  }

  /** Counts the keys in a range by scanning them. */
  private static long countByScanning(
      VersionReader keys, byte[] from, byte @Nullable [] to, long atRevision) {
    long count = 0;
    if (to == null || Arrays.compareUnsigned(from, to) < 0) {
      try (VersionCursor cursor = keys.range(from, to, atRevision)) {
        while (cursor.next()) {
          count++;
        }
      }
    }
    return count;
  }

  /**
   * Returns part boundaries that are at least {@code rangeKeys} keys apart. Covers only the keys
   * counted so far.
   */
  List<byte[]> splitKeys(long rangeKeys) {
    List<byte[]> keys = new ArrayList<>();
    long inRange = 0;
    for (int part = 0; part < starts.length; part++) {
      if (inRange >= rangeKeys) {
        keys.add(starts[part]);
        inRange = 0;
      }
      inRange += counts[part];
    }
    return keys;
  }

  /** Returns whether {@link #advance} has work to do. */
  boolean hasWork(EngineState state) {
    return countedEnd != null || largestPartAbove(2 * partKeys(state)) >= 0;
  }

  /**
   * Counts the next uncounted keys or, if there are none, splits a part that has grown too large.
   *
   * @param keys reads the commit that these counts describe
   */
  KeyCounts advance(VersionReader keys) {
    int partKeys = partKeys(keys.state());
    int parts = Math.max(1, stepKeys(keys.state()) / partKeys);
    byte[] from = countedEnd;
    if (from != null) {
      return countNextParts(keys, from, partKeys, parts);
    }
    int grown = largestPartAbove(2 * partKeys);
    return grown < 0
        ? this
        : split(keys, grown, partKeys, Math.min(parts, counts[grown] / partKeys - 1));
  }

  /**
   * Returns the number of keys in a new part. A part is split once it has more than twice as many.
   */
  private int partKeys(EngineState state) {
    return (int)
        Math.max(Math.min(minPartKeys, stepKeys(state)), state.keyCount() >>> MAX_PARTS_LOG2);
  }

  /** Returns how many keys a step may read, unless a single part is larger than that. */
  private int stepKeys(EngineState state) {
    long keysWithinByteLimit =
        MAX_STEP_BYTES * state.keyCount() / Math.max(1, state.logicalBytes());
    return (int) Math.max(1, Math.min((long) PARTS_PER_STEP * minPartKeys, keysWithinByteLimit));
  }

  /** Returns the largest part if it has more than {@code limit} keys, or -1. */
  private int largestPartAbove(int limit) {
    int found = -1;
    for (int i = 0; i < counts.length; i++) {
      if (counts[i] > (found < 0 ? limit : counts[found])) {
        found = i;
      }
    }
    return found;
  }

  private KeyCounts countNextParts(VersionReader keys, byte[] from, int partKeys, int parts) {
    byte[][] newStarts = Arrays.copyOf(starts, starts.length + parts);
    int[] newCounts = Arrays.copyOf(counts, counts.length + parts);
    int part = starts.length;
    newStarts[part] = from;
    try (VersionCursor cursor = keys.range(from, null, Long.MAX_VALUE)) {
      while (cursor.next()) {
        if (newCounts[part] == partKeys) {
          byte[] next = Buffers.toArray(cursor.key().duplicate());
          if (++part == newStarts.length) {
            return new KeyCounts(minPartKeys, newStarts, newCounts, next);
          }
          newStarts[part] = next;
        }
        newCounts[part]++;
      }
    }
    return new KeyCounts(
        minPartKeys, Arrays.copyOf(newStarts, part + 1), Arrays.copyOf(newCounts, part + 1), null);
  }

  /**
   * Splits new parts off the front of a part, which must contain more keys than the new parts
   * combined.
   */
  private KeyCounts split(VersionReader keys, int part, int partKeys, int parts) {
    byte[][] newStarts = Arrays.copyOf(starts, starts.length + parts);
    int[] newCounts = Arrays.copyOf(counts, counts.length + parts);
    System.arraycopy(starts, part, newStarts, part + parts, starts.length - part);
    System.arraycopy(counts, part, newCounts, part + parts, counts.length - part);
    Arrays.fill(newCounts, part, part + parts, partKeys);
    newCounts[part + parts] -= parts * partKeys;
    try (VersionCursor cursor = keys.range(starts[part], endOf(part), Long.MAX_VALUE)) {
      for (int i = 0; i <= parts * partKeys; i++) {
        if (!cursor.next()) {
          assert false : "a part has fewer keys than were counted";
          return cleared();
        }
        if (i > 0 && i % partKeys == 0) {
          newStarts[part + i / partKeys] = Buffers.toArray(cursor.key().duplicate());
        }
      }
    }
    return new KeyCounts(minPartKeys, newStarts, newCounts, countedEnd);
  }

  /** Tracks the keys that a batch creates and deletes. */
  static final class Editor {

    private final KeyCounts base;
    private int @Nullable [] counts;
    private boolean emptied;

    Editor(KeyCounts base) {
      this.base = base;
    }

    /**
     * Records a key's creation or deletion.
     *
     * @param change 1 if the key was created, -1 if it was deleted
     */
    void add(byte[] key, int change) {
      byte[] countedEnd = base.countedEnd;
      if (countedEnd != null && Arrays.compareUnsigned(key, countedEnd) >= 0) {
        return; // counted later
      }
      int[] edited = counts;
      if (edited == null) {
        edited = base.counts.clone();
        counts = edited;
      }
      int part = base.partOf(key);
      edited[part] += change;
      emptied |= edited[part] == 0;
    }

    /** Returns the counts after the batch. */
    KeyCounts freeze() {
      int[] edited = counts;
      if (edited == null) {
        return base;
      }
      return emptied
          ? withoutEmptyParts(edited)
          : new KeyCounts(base.minPartKeys, base.starts, edited, base.countedEnd);
    }

    /**
     * Drops the parts that the batch has emptied, merging each into the part before it. Some parts
     * of a long empty run are kept. Otherwise a single part would span all the tombstones of a
     * large delete, and the step that later splits it would have to scan them all.
     */
    private KeyCounts withoutEmptyParts(int[] edited) {
      boolean keepEmptyParts =
          Arrays.stream(base.counts).filter(n -> n == 0).count() < MAX_EMPTY_PARTS;
      byte[][] starts = new byte[edited.length][];
      int kept = 0;
      int emptiedRunLength = 0;
      for (int i = 0; i < edited.length; i++) {
        emptiedRunLength = edited[i] == 0 && base.counts[i] > 0 ? emptiedRunLength + 1 : 0;
        if (i == 0 || edited[i] > 0 || (keepEmptyParts && emptiedRunLength % PARTS_PER_STEP == 0)) {
          starts[kept] = base.starts[i];
          edited[kept++] = edited[i];
        }
      }
      return new KeyCounts(
          base.minPartKeys,
          Arrays.copyOf(starts, kept),
          Arrays.copyOf(edited, kept),
          base.countedEnd);
    }
  }
}

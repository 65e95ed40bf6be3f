package io.mooring.admission;

import io.mooring.admission.ClusterCapacity.Smallest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.Footprint;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import java.util.List;

/**
 * Estimates, from above, the heap and the disk space that a command takes before it frees any.
 *
 * <ul>
 *   <li>A revision is one engine commit, so all its changes are on the heap at once.
 *   <li>A delete writes a tombstone for each key, into the history and into the index of keys.
 *   <li>An engine may keep a version from before the compact revision only in its index. To replace
 *       such a version, it first copies it for reads at older revisions.
 *   <li>For the same reason a compaction copies the versions before its revision that were replaced
 *       after it. A compaction to the newest revision copies nothing.
 *   <li>A put with {@code ignore_value} writes the stored value again.
 * </ul>
 *
 * <p>An estimate reads keys until a limit is exceeded, so it runs on a reader thread.
 */
public final class Estimate {

  /** Heap of the row that detaches a key from its lease, without the key. */
  private static final int ATTACHMENT_BYTES = 140;

  /** Two copies of a key, in pages that are not full, or in files that are being merged. */
  private static final int KEY_FACTOR = 3;

  /** LMDB splits a key that is longer than this, and its index gets a level for each part. */
  private static final int LONG_KEY_BYTES = 500;

  private static final int LONG_KEY_FACTOR = 4;

  /** A value just above half a page takes a whole one. */
  private static final int VALUE_FACTOR = 2;

  private static final int ROW_BYTES = 160;

  /** The encoded size of a transaction's put of a one-byte key. */
  private static final int SMALLEST_PUT_BYTES = 7;

  /** The mean length of keys that a member reserves memory for. */
  private static final int RESERVED_KEY_BYTES = 128;

  private final Snapshot snapshot;
  private final Smallest smallest;
  private final long maxHeapBytes;
  private final long maxDiskBytes;

  /** Replacing a version below this revision copies it. */
  private final long copiedBelow;

  private long heapBytes;
  private long diskBytes;
  private long keys;

  /** Begins an empty estimate over the newest state. A limit may be {@code UNLIMITED}. */
  Estimate(Snapshot snapshot, Smallest smallest, long maxHeapBytes, long maxDiskBytes) {
    this.snapshot = snapshot;
    this.smallest = smallest;
    this.maxHeapBytes = maxHeapBytes;
    this.maxDiskBytes = maxDiskBytes;
    this.copiedBelow =
        maxDiskBytes == ClusterCapacity.UNLIMITED
            ? 0
            : Math.min(smallest.copiesBelow(), snapshot.state().compactRevision());
  }

  /** Heap that no command exceeds, apart from the size of its request. Reads nothing. */
  static long mostHeapBytes(EngineState state) {
    return heapOfDeletes(state.keyCount(), state.logicalBytes());
  }

  /**
   * Heap to keep from clients for deleting all keys; values and history take none. A command that
   * needs more is measured against what the clients have left. Reads nothing.
   */
  public static long reservedHeapBytes(EngineState state) {
    long keyBytes = Math.min(state.logicalBytes(), state.keyCount() * RESERVED_KEY_BYTES);
    return heapOfDeletes(state.keyCount(), keyBytes);
  }

  private static long heapOfDeletes(long keyCount, long keyBytes) {
    return keyCount * (Footprint.CHANGE_BYTES + ATTACHMENT_BYTES) + 2 * keyBytes;
  }

  /** Disk space that no command exceeds. Reads nothing. */
  static long mostDiskBytes(EngineState state) {
    return diskOfDeletes(state.keyCount(), state.logicalBytes());
  }

  private static long diskOfDeletes(long keyCount, long logicalBytes) {
    return (LONG_KEY_FACTOR + 1) * logicalBytes + 2 * ROW_BYTES * keyCount;
  }

  /**
   * Returns how many bytes of log entries add at most {@code bytes} to any estimate, for heap or
   * disk. The worst case is a transaction of tiny puts, each of which creates a key to delete.
   */
  static long logBytesWithin(long bytes) {
    long perPut =
        Math.max(heapOfDeletes(1, SMALLEST_PUT_BYTES), diskOfDeletes(1, SMALLEST_PUT_BYTES));
    return bytes / perPut * SMALLEST_PUT_BYTES;
  }

  /** Returns the heap for deleting a key. */
  static long heapOfDelete(int keyBytes, boolean leased) {
    return Footprint.CHANGE_BYTES + (long) keyBytes + (leased ? ATTACHMENT_BYTES + keyBytes : 0);
  }

  boolean exceedsHeap() {
    return heapBytes > maxHeapBytes;
  }

  boolean fits() {
    return !exceedsHeap() && diskBytes <= maxDiskBytes;
  }

  long heapBytes() {
    return heapBytes;
  }

  long diskBytes() {
    return diskBytes;
  }

  /** The number of the first keys that fit both limits. */
  long keys() {
    return keys;
  }

  /** Adds what a command deletes and writes again, each key once. */
  Estimate add(Footprint footprint) {
    List<KeyRange> ranges =
        footprint.deletes().stream()
            .map(delete -> KeyRange.of(delete.getKey(), delete.getRangeEnd()))
            .filter(range -> !range.isEmpty())
            .toList();
    KeyRangeSet.disjoint(ranges).forEach(this::addRange);
    footprint.endedLeases().forEach(this::addLease);
    footprint.puts().stream()
        .filter(PutRequest::getIgnoreValue)
        .map(PutRequest::getKey)
        .distinct()
        .forEach(key -> addRewrite(key.toByteArray()));
    return this;
  }

  private void addRange(KeyRange range) {
    try (VersionCursor cursor = snapshot.range(range.from(), range.to(), Long.MAX_VALUE)) {
      while (fits() && cursor.next()) {
        int keyBytes = cursor.key().remaining();
        if (cursor.modRevision() < copiedBelow) {
          addCopy(keyBytes, cursor.payload().remaining());
        }
        addTombstone(keyBytes, cursor.leaseId() != 0);
      }
    }
  }

  /** Adds the delete of all keys of a lease. */
  Estimate addLease(long leaseId) {
    try (TableCursor rows = LeaseRows.attachments(snapshot, leaseId, LeaseRows.nothing(), null)) {
      while (fits() && rows.next()) {
        byte[] key = LeaseRows.attachedKey(rows.key());
        Version version = copiedBelow > 0 ? snapshot.get(key, Long.MAX_VALUE, false) : null;
        if (version != null && version.modRevision() < copiedBelow) {
          addCopy(key.length, valueBytes(key, Long.MAX_VALUE));
        }
        addTombstone(key.length, true);
      }
    }
    return this;
  }

  private void addRewrite(byte[] key) {
    if (fits()) {
      long bytes = (long) key.length + valueBytes(key, Long.MAX_VALUE);
      addChange(Footprint.CHANGE_BYTES + bytes, KEY_FACTOR * bytes + ROW_BYTES);
    }
  }

  /** Adds a compaction. Versions below {@link #copiedBelow} were copied when they were replaced. */
  Estimate addCompaction(long revision) {
    long below = Math.min(smallest.copiesBelow(), revision);
    long newest = snapshot.state().revision();
    if (below <= Math.max(0, copiedBelow) || revision >= newest) {
      return this;
    }
    try (ChangeCursor changes = snapshot.changes(revision + 1, newest)) {
      while (fits() && changes.next()) {
        byte[] key = new byte[changes.key().remaining()];
        changes.key().duplicate().get(key);
        long before = changes.modRevision() - 1;
        Version old = snapshot.get(key, before, false);
        if (old != null && old.modRevision() >= copiedBelow && old.modRevision() < below) {
          addCopy(key.length, valueBytes(key, before));
        }
      }
    }
    return this;
  }

  private int valueBytes(byte[] key, long atRevision) {
    Version version = snapshot.get(key, atRevision, true);
    byte[] value = version == null ? null : version.payload();
    return value == null ? 0 : value.length;
  }

  private void addCopy(int keyBytes, int valueBytes) {
    diskBytes += keyBytes + (long) VALUE_FACTOR * valueBytes + ROW_BYTES;
  }

  private void addTombstone(int keyBytes, boolean leased) {
    long factor = keyBytes > LONG_KEY_BYTES ? LONG_KEY_FACTOR : KEY_FACTOR;
    addChange(
        smallest.limitsDeletes() ? heapOfDelete(keyBytes, leased) : 0,
        factor * keyBytes + ROW_BYTES);
  }

  private void addChange(long heap, long disk) {
    heapBytes += heap;
    diskBytes += disk;
    keys += fits() ? 1 : 0;
  }
}

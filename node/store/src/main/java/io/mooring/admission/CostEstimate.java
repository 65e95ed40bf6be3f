package io.mooring.admission;

import io.mooring.admission.ClusterCapacity.ClusterLimits;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.CommandFootprint;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import java.util.List;

/**
 * Computes an upper bound on the heap and disk space that a command uses before it frees any.
 *
 * <ul>
 *   <li>A revision is one engine commit, so all its changes are on the heap at the same time.
 *   <li>A delete writes a tombstone for each key, to both the history and the key index.
 *   <li>An engine may store a version that predates the compact revision in its index alone. Before
 *       replacing such a version, the engine copies it for reads at older revisions.
 *   <li>For the same reason, a compaction copies the versions that were written before its revision
 *       and replaced after it. Compacting to the latest revision copies nothing.
 *   <li>A put with {@code ignore_value} rewrites the stored value.
 * </ul>
 *
 * <p>An estimate scans keys until a limit is exceeded, so it runs on a reader thread.
 */
public final class CostEstimate {

  /** Heap used by the row that detaches a key from its lease, excluding the key itself. */
  private static final int ATTACHMENT_BYTES = 140;

  /**
   * Disk usage per key byte: two copies, in partly filled pages or in files that are being merged.
   */
  private static final int KEY_FACTOR = 3;

  /** LMDB splits keys longer than this, and its index gains a level for each fragment. */
  private static final int LONG_KEY_BYTES = 500;

  private static final int LONG_KEY_FACTOR = 4;

  /** Disk usage per value byte: a value just over half a page takes a whole page. */
  private static final int VALUE_FACTOR = 2;

  private static final int ROW_BYTES = 160;

  /** The encoded size of a transaction's put of a one-byte key. */
  private static final int SMALLEST_PUT_BYTES = 7;

  /** The average key length for which a member reserves memory. */
  private static final int RESERVED_KEY_BYTES = 128;

  private final Snapshot snapshot;
  private final ClusterLimits limits;
  private final long maxHeapBytes;
  private final long maxDiskBytes;

  /** Replacing a version below this revision copies it. */
  private final long copiedBelow;

  private long heapBytes;
  private long diskBytes;
  private long keys;

  /**
   * Creates an empty estimate against the snapshot's latest revision. Either limit may be {@code
   * UNLIMITED}.
   */
  CostEstimate(Snapshot snapshot, ClusterLimits limits, long maxHeapBytes, long maxDiskBytes) {
    this.snapshot = snapshot;
    this.limits = limits;
    this.maxHeapBytes = maxHeapBytes;
    this.maxDiskBytes = maxDiskBytes;
    this.copiedBelow =
        maxDiskBytes == ClusterCapacity.UNLIMITED
            ? 0
            : Math.min(limits.copiesBelow(), snapshot.state().compactRevision());
  }

  /**
   * Returns an upper bound on the heap that any command needs, excluding its request. Reads
   * nothing.
   */
  static long worstCaseHeapBytes(EngineState state) {
    return bulkDeleteHeapBytes(state.keyCount(), state.logicalBytes());
  }

  /**
   * Returns the heap to withhold from clients so that all keys can be deleted. Values and history
   * need none. A command that needs more is checked against the memory that clients are not using.
   * Reads nothing.
   */
  public static long reservedHeapBytes(EngineState state) {
    long keyBytes = Math.min(state.logicalBytes(), state.keyCount() * RESERVED_KEY_BYTES);
    return bulkDeleteHeapBytes(state.keyCount(), keyBytes);
  }

  private static long bulkDeleteHeapBytes(long keyCount, long keyBytes) {
    return keyCount * (CommandFootprint.CHANGE_BYTES + ATTACHMENT_BYTES) + 2 * keyBytes;
  }

  /** Returns an upper bound on the disk space that any command needs. Reads nothing. */
  static long worstCaseDiskBytes(EngineState state) {
    return bulkDeleteDiskBytes(state.keyCount(), state.logicalBytes());
  }

  private static long bulkDeleteDiskBytes(long keyCount, long logicalBytes) {
    return (LONG_KEY_FACTOR + 1) * logicalBytes + 2 * ROW_BYTES * keyCount;
  }

  /**
   * Returns the largest amount of log data, in bytes, that cannot raise any heap or disk estimate
   * by more than {@code bytes}. The worst case is a transaction of tiny puts, each of which creates
   * a key to delete.
   */
  static long maxLogBytesFor(long bytes) {
    long perPut =
        Math.max(
            bulkDeleteHeapBytes(1, SMALLEST_PUT_BYTES), bulkDeleteDiskBytes(1, SMALLEST_PUT_BYTES));
    return bytes / perPut * SMALLEST_PUT_BYTES;
  }

  /** Returns the heap needed to delete one key. */
  static long deleteHeapBytes(int keyBytes, boolean leased) {
    return CommandFootprint.CHANGE_BYTES
        + (long) keyBytes
        + (leased ? ATTACHMENT_BYTES + keyBytes : 0);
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

  /** The number of keys that were added before either limit was exceeded. */
  long keys() {
    return keys;
  }

  /** Adds the keys that a command deletes or rewrites. Overlapping ranges count only once. */
  CostEstimate add(CommandFootprint footprint) {
    List<KeyRange> ranges =
        footprint.deletes().stream()
            .map(delete -> KeyRange.of(delete.getKey(), delete.getRangeEnd()))
            .filter(range -> !range.isEmpty())
            .toList();
    KeyRangeSet.disjoint(ranges).forEach(this::addRange);
    footprint.revokedLeases().forEach(this::addLease);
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

  /** Adds the deletion of all keys attached to a lease. */
  CostEstimate addLease(long leaseId) {
    try (TableCursor rows =
        LeaseRows.attachments(snapshot, leaseId, LeaseRows.emptyValue(), null)) {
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
      addChange(CommandFootprint.CHANGE_BYTES + bytes, KEY_FACTOR * bytes + ROW_BYTES);
    }
  }

  /**
   * Adds a compaction. Versions below {@link #copiedBelow} were already copied when they were
   * replaced.
   */
  CostEstimate addCompaction(long revision) {
    long below = Math.min(limits.copiesBelow(), revision);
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
        limits.limitsDeletes() ? deleteHeapBytes(keyBytes, leased) : 0,
        factor * keyBytes + ROW_BYTES);
  }

  private void addChange(long heap, long disk) {
    heapBytes += heap;
    diskBytes += disk;
    keys += fits() ? 1 : 0;
  }
}

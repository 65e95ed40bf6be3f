package io.mooring.storage.memory;

import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.heap.HeapRow;
import io.mooring.api.storage.heap.RowChecksum;
import org.jspecify.annotations.Nullable;

/**
 * One change to one key, linked to the key's previous change. Everything except the links is
 * immutable.
 *
 * <p>In addition to {@code previous}, each row has a {@code jump} link to an older row, so a chain
 * of n rows can be searched in O(log n) steps (the skew-binary scheme from Myers' "applicative
 * random-access stack"). Reading an old version of a key with 10,000 versions takes about twenty
 * steps.
 *
 * <pre>
 *   age        0 ← 1 ← 2 ← 3 ← 4 ← 5 ← 6      previous
 *   jumps to   0   0   1   ... : the two latest jumps of equal length are joined into one
 * </pre>
 *
 * <p>Compaction clears both links of a row once no reader can need the older rows. A newer row may
 * still retain one older row through its jump link. A chain has few such retained rows, and each
 * one is released when a later compaction reaches the newer row.
 */
final class LinkedRow extends HeapRow {

  private static final byte[] NO_BYTES = {};

  final byte[] payload;

  /** Uses no extra memory, because it occupies four bytes that would otherwise be padding. */
  private final int checksum;

  private @Nullable LinkedRow previous;
  private @Nullable LinkedRow jump;

  /** Number of older rows in the chain when this row was linked. */
  private int age;

  private LinkedRow(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    super(key, at.main(), at.sub(), createRevision, version, leaseId);
    this.payload = payload;
    this.checksum = RowChecksum.of(key, payload);
  }

  static LinkedRow put(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    return new LinkedRow(at, key, createRevision, version, leaseId, payload);
  }

  static LinkedRow tombstone(Revision at, byte[] key) {
    return new LinkedRow(at, key, 0, 0, 0, NO_BYTES);
  }

  /** Returns how much this row counts toward {@code EngineState.logicalBytes()}. */
  long logicalBytes() {
    return key.length + (long) payload.length;
  }

  /** Whether the key and payload still match the checksum computed when they were written. */
  boolean isIntact() {
    return RowChecksum.of(key, payload) == checksum;
  }

  Version toVersion(boolean withPayload) {
    return new Version(
        key, createRevision, main, sub, version, leaseId, withPayload ? payload : null);
  }

  /** Links this row, which must not be published yet, to the newest row of its key. */
  void link(LinkedRow newest) {
    previous = newest;
    age = newest.age + 1;
    LinkedRow near = newest.jump;
    LinkedRow far = near == null ? null : near.jump;
    if (near != null && far != null && newest.age - near.age == near.age - far.age) {
      jump = far;
    } else {
      jump = newest;
    }
  }

  /**
   * Clears the links to all older rows.
   *
   * @return the previous row, or null
   */
  @Nullable LinkedRow unlink() {
    LinkedRow unlinked = previous;
    previous = null;
    jump = null;
    return unlinked;
  }

  /**
   * Returns a key's version at a revision.
   *
   * @param newest the key's newest row
   * @return null if the key did not exist at that revision
   */
  static @Nullable LinkedRow aliveAt(@Nullable LinkedRow newest, long atRevision) {
    LinkedRow row = newest;
    while (row != null && row.main > atRevision) {
      LinkedRow far = row.jump;
      row = far != null && far.main > atRevision ? far : row.previous;
    }
    return row == null || row.tombstone() ? null : row;
  }
}

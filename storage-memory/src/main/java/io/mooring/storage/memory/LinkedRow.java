package io.mooring.storage.memory;

import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.heap.HeapRow;
import io.mooring.api.storage.heap.RowChecksum;
import org.jspecify.annotations.Nullable;

/**
 * One change of one key, linked to the previous change of the key. Everything except the links is
 * immutable.
 *
 * <p>Besides {@code previous}, each row has a link {@code jump} to an older row, so that a chain of
 * n rows is searched in O(log n) steps (the skew-binary scheme of Myers' "applicative random-access
 * stack"). Reading an old version of a key with 10,000 versions takes about twenty steps.
 *
 * <pre>
 *   age        0 ← 1 ← 2 ← 3 ← 4 ← 5 ← 6      previous
 *   jumps to   0   0   1   ... : the two latest jumps of equal length are joined into one
 * </pre>
 *
 * <p>Compaction cuts both links of a row when no reader can need the older rows. A row above that
 * point may still reach one older row through its jump. There are few such rows in a chain, and
 * they are released when a later compaction reaches the row that refers to them.
 */
final class LinkedRow extends HeapRow {

  private static final byte[] NO_BYTES = {};

  final byte[] payload;

  /** Takes the four bytes that would pad the object. */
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

  /** The bytes of this row in {@code EngineState.logicalBytes()}. */
  long logicalBytes() {
    return key.length + (long) payload.length;
  }

  /** Whether key and payload are still those of the write. */
  boolean isIntact() {
    return RowChecksum.of(key, payload) == checksum;
  }

  Version toVersion(boolean withPayload) {
    return new Version(
        key, createRevision, main, sub, version, leaseId, withPayload ? payload : null);
  }

  /** Links this row, which is not published yet, to the newest row of its key. */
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
   * Cuts the links to all older rows.
   *
   * @return the previous row, or null
   */
  @Nullable LinkedRow cut() {
    LinkedRow cutOff = previous;
    previous = null;
    jump = null;
    return cutOff;
  }

  /**
   * The version of a key at a revision.
   *
   * @param newest the newest row of the key
   * @return null when the key did not exist at that revision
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

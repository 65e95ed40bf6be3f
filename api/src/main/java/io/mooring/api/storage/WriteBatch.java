package io.mooring.api.storage;

import org.jspecify.annotations.Nullable;

/**
 * A set of changes that become visible and durable atomically. A batch reads its own writes: a
 * later request in the batch sees an earlier request's changes, both at {@link Long#MAX_VALUE} and
 * at their revisions.
 *
 * <p>Only the apply thread uses a batch. Arrays passed to it must not be modified afterward.
 * Cursors opened on a batch must be closed before its next write.
 */
public interface WriteBatch extends VersionReader {

  /**
   * Writes a version of a key.
   *
   * @param at the revision of the change, strictly greater than that of every earlier change
   * @param key at least 1 byte of arbitrary content, up to any length that fits in a request
   * @param createRevision the main revision at which the key was created ({@code at.main()} for a
   *     new key)
   * @param version the number of puts since the key was created, starting at 1
   * @param leaseId the lease, or 0 for none. The engine only stores it; the caller maintains {@link
   *     Table#LEASE_KEY}
   * @param payload bytes that are opaque to the engine; may be empty
   */
  void put(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload);

  /**
   * Writes a tombstone. The key must exist, except while a transfer is being loaded (that is,
   * before anything has been applied to the store). A transfer contains the tombstones at the
   * compact revision, but no seeds for the keys that they deleted.
   */
  void delete(Revision at, byte[] key);

  /** Writes a table row. */
  void tablePut(Table table, byte[] key, byte[] value);

  /** Deletes a table row. Has no effect if the row does not exist. */
  void tableDelete(Table table, byte[] key);

  /**
   * Ingests a version from below the compact revision into an empty store. Only transfers need
   * this. The version can be read by key at the compact revision and later, but {@link #changes}
   * never returns it.
   *
   * <p>Seeds are written before the first {@link #put}, in ascending key order, at most one per
   * key. A load may span several batches, all but the last of which commit with applied index 0.
   */
  void seed(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload);

  /**
   * Makes the batch visible to new snapshots, atomically and in commit order. Until the engine
   * reports the batch as durable, a crash may lose it along with all later batches, but never only
   * part of it. The call may block while the engine's backlog is full. Raising the compact revision
   * starts reclaiming compacted versions. The revision may jump by any amount without a change; see
   * {@link RevisionGaps}.
   *
   * @return the committed state
   */
  EngineState commit(long appliedIndex, long appliedTerm, long revision, long compactRevision);

  /** Discards the changes. Has no effect after {@link #commit}. */
  void discard();

  /** Returns the latest version of a key as seen by this batch. */
  default @Nullable Version latest(byte[] key, boolean withPayload) {
    return get(key, Long.MAX_VALUE, withPayload);
  }
}

package io.mooring.api.storage;

import org.jspecify.annotations.Nullable;

/**
 * Reads from one consistent state. The readable revisions are {@code max(1,
 * state().compactRevision())} to {@code state().revision()}, and the caller is responsible for
 * checking this range. {@link Long#MAX_VALUE} means the latest version in this state.
 *
 * <p>A reader is used by one thread at a time.
 */
public interface VersionReader {

  /**
   * Returns the state that this reader sees. For a {@link WriteBatch}, that is the state as of the
   * last commit.
   */
  EngineState state();

  /**
   * Reads a key at a revision.
   *
   * @param key the user key, which is not retained
   * @param atRevision a main revision, or {@link Long#MAX_VALUE} for the latest
   * @param withPayload whether the result must include the payload
   * @return the version, or null if the key did not exist at that revision
   */
  @Nullable Version get(byte[] key, long atRevision, boolean withPayload);

  /**
   * Returns the versions in a key range at a revision, in ascending unsigned byte order of their
   * keys.
   *
   * @param from the first key, inclusive
   * @param to the end of the range, exclusive, or null for no upper bound. The range is empty
   *     unless this is greater than {@code from}
   */
  VersionCursor range(byte[] from, byte @Nullable [] to, long atRevision);

  /**
   * Returns the number of keys that existed in a range at a revision. Engines read no payloads for
   * this, and avoid the default implementation's scan by maintaining counts for parts of the key
   * space.
   */
  default long count(byte[] from, byte @Nullable [] to, long atRevision) {
    try (VersionCursor cursor = range(from, to, atRevision)) {
      long count = 0;
      while (cursor.next()) {
        count++;
      }
      return count;
    }
  }

  /**
   * Returns all changes between two revisions, including tombstones, ordered by (main, sub). The
   * cost depends on the number of changes, not on the size of the store.
   *
   * @param fromMain the first main revision, inclusive; must be at least the compact revision
   * @param toMain the last main revision, inclusive
   */
  default ChangeCursor changes(long fromMain, long toMain) {
    return changes(new Revision(fromMain, 0), toMain);
  }

  /**
   * Like {@link #changes(long, long)}, but can start in the middle of a revision. A single request
   * may make millions of changes, so a long read must be able to resume partway through them.
   *
   * @param from the first position, inclusive; there need not be a change at that position
   */
  ChangeCursor changes(Revision from, long toMain);

  /** Returns the value of a table row, or null if there is no such row. The array never changes. */
  byte @Nullable [] tableGet(Table table, byte[] key);

  /**
   * Returns a table's rows in ascending unsigned byte order of their keys.
   *
   * @param from the first key, inclusive, or an empty array to start at the first row
   * @param to the end of the range, exclusive, or null for no upper bound
   */
  TableCursor tableScan(Table table, byte[] from, byte @Nullable [] to);
}

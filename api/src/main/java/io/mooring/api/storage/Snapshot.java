package io.mooring.api.storage;

import java.util.List;

/**
 * A read view of the latest commit at the time it was opened, unaffected by later commits. While it
 * is open, all revisions from {@code state().compactRevision()} to {@code state().revision()} stay
 * readable.
 *
 * <p>Snapshots should be short-lived. A long read should work in slices, opening a new snapshot for
 * each while holding a {@link PinRegistry.Pin}.
 */
public interface Snapshot extends VersionReader, AutoCloseable {

  /**
   * Returns keys that split the key space into ranges of roughly equal size, so that several
   * threads can read from disk in parallel. This call does no disk I/O itself. An engine may return
   * fewer keys than such a split needs, and an in-memory engine returns none.
   *
   * @param rangeKeys the desired minimum number of keys per range; must be positive
   * @return non-empty keys in ascending order. They need not exist in the store, and the arrays
   *     never change
   */
  default List<byte[]> splitKeys(long rangeKeys) {
    return List.of();
  }

  @Override
  void close();
}

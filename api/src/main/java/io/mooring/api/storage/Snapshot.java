package io.mooring.api.storage;

import java.util.List;

/**
 * A read view of the newest commit at the moment it was opened; later commits do not change it.
 * While it is open, all revisions from {@code state().compactRevision()} to {@code
 * state().revision()} stay readable.
 *
 * <p>Snapshots should be short-lived. A long read works in slices: it opens one snapshot after the
 * other and holds a {@link PinRegistry.Pin}.
 */
public interface Snapshot extends VersionReader, AutoCloseable {

  /**
   * Keys that divide the key space into ranges of about equal size, so that several threads can
   * wait for the disk at the same time. The call reads no disk itself. An engine may return fewer
   * keys than that needs; one that keeps everything in memory returns none.
   *
   * @param rangeKeys number of keys that a range should have at least, above 0
   * @return keys in ascending order, none of them empty; they need not exist and never change
   */
  default List<byte[]> splitKeys(long rangeKeys) {
    return List.of();
  }

  @Override
  void close();
}

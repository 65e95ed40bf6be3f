package io.mooring.api.storage;

import io.mooring.api.util.Buffers;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over changes in revision order. For a tombstone, only the key and the revision are
 * meaningful.
 */
public interface ChangeCursor extends VersionCursor {

  /** Returns whether this change deleted the key, in which case its payload is empty. */
  boolean tombstone();

  /**
   * Returns the size in bytes of the key and payload of the version that this change replaces or
   * deletes, or 0 if the change creates the key. An engine that would have to read that version
   * returns -1, which is the default.
   */
  default long replacedBytes() {
    return -1;
  }

  /**
   * Returns the payload that the key had at the main revision before this change, or null if the
   * key did not exist then. The array never changes. By default the key is looked up; an engine
   * whose changes link to their predecessors can skip that.
   *
   * @param reader the reader that opened this cursor; the earlier revision must be readable
   */
  default byte @Nullable [] previousPayload(VersionReader reader) {
    Version previous = reader.get(Buffers.toArray(key()), modRevision() - 1, true);
    return previous == null ? null : previous.payload();
  }
}

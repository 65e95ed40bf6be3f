package io.mooring.api.storage;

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
}

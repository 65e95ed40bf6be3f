package io.mooring.api.storage;

/**
 * A cursor over changes in revision order. For a tombstone, only the key and the revision have a
 * meaning.
 */
public interface ChangeCursor extends VersionCursor {

  /** Whether this change deleted the key; its payload is then empty. */
  boolean tombstone();

  /**
   * The bytes of key and payload of the version that this change replaces or deletes; 0 if it
   * creates its key. An engine that would have to read that version returns -1, as by default.
   */
  default long replacedBytes() {
    return -1;
  }
}

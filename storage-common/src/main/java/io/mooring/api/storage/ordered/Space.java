package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;

/**
 * The ordered key spaces of a store, which correspond to named databases in LMDB and column
 * families in RocksDB. Their names are part of the stored format and must never change.
 *
 * <p>Keys in {@link #LATEST}, {@link #DEAD} and {@link #TABLE} end in user-supplied bytes and can
 * be as long as a request allows (a megabyte or more). A store with a lower key size limit must
 * work around it. Keys in the other spaces are at most {@link #SHORT_KEY_BYTES} bytes long, and
 * {@link StoreTxn#deleteRange} is used only on those spaces.
 */
public enum Space {
  /**
   * Maps a name to the store's position and progress. It has few rows, and every transaction
   * rewrites them.
   */
  META("meta", true),
  /**
   * Maps a revision to its change record. New rows are appended at the end. Compaction deletes rows
   * from the front or, if the store {@linkplain ValueLayout prunes}, individual rows anywhere.
   */
  HISTORY("history", true),
  /**
   * Maps a revision to its change record, for changes that were removed from the history but are
   * still needed for reads at the compact revision.
   */
  BASE("base", true),
  /**
   * Maps a user key to its newest version, including the payload if it is inline. Contains only
   * existing keys.
   */
  LATEST("latest", false),
  /**
   * Maps a deleted user key to its tombstone, for as long as earlier versions of the key are
   * readable.
   */
  DEAD("dead", false),
  /** Maps a table ID and row key to the row's value. */
  TABLE("table", false);

  /** The maximum key length, in bytes, in spaces with short keys. */
  public static final int SHORT_KEY_BYTES = 32;

  private final String storedName;
  private final boolean shortKeys;

  Space(String storedName, boolean shortKeys) {
    this.storedName = storedName;
    this.shortKeys = shortKeys;
  }

  /** Returns the space's name on disk. */
  public String storedName() {
    return storedName;
  }

  /** Returns whether this space's keys are at most {@link #SHORT_KEY_BYTES} bytes long. */
  public boolean shortKeys() {
    return shortKeys;
  }

  /**
   * Compares two keys, each from its position to its limit, in the order that all spaces use:
   * lexicographically by unsigned bytes, with a prefix sorting before the longer key. Both buffers
   * must be big-endian.
   */
  public static int compareKeys(ByteBuffer left, ByteBuffer right) {
    // Keys are short, so calling ByteBuffer.mismatch costs more than these loops.
    int leftAt = left.position();
    int rightAt = right.position();
    int common = Math.min(left.remaining(), right.remaining());
    int at = 0;
    for (; at + Long.BYTES <= common; at += Long.BYTES) {
      int order = Long.compareUnsigned(left.getLong(leftAt + at), right.getLong(rightAt + at));
      if (order != 0) {
        return order;
      }
    }
    for (; at < common; at++) {
      int order = Byte.compareUnsigned(left.get(leftAt + at), right.get(rightAt + at));
      if (order != 0) {
        return order;
      }
    }
    return left.remaining() - right.remaining();
  }
}

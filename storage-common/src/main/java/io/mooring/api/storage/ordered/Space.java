package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;

/**
 * The ordered key spaces of a store. Their names are part of the stored format: never change them.
 *
 * <p>Keys of {@link #LATEST}, {@link #DEAD} and {@link #TABLE} end in user bytes and may be as long
 * as a request allows (a megabyte and more); a store with a shorter limit has to work around it.
 * Keys of the other spaces have at most {@link #SHORT_KEY_BYTES} bytes, and only these spaces are
 * used with {@link StoreTxn#deleteRange}.
 */
public enum Space {
  /** Position and progress of the store, by name. Few rows; every transaction rewrites them. */
  META("meta", true),
  /**
   * Revision to change record. New rows are appended at the end; compaction removes rows at the
   * front, or single ones anywhere if the store {@linkplain ValueLayout prunes}.
   */
  HISTORY("history", true),
  /**
   * Revision to change record, for the removed changes that are still needed to read at the compact
   * revision.
   */
  BASE("base", true),
  /** User key to its newest version, including an inline payload. Contains only keys that exist. */
  LATEST("latest", false),
  /** User key to its tombstone, as long as earlier versions of the key can be read. */
  DEAD("dead", false),
  /** Table id and row key to row value. */
  TABLE("table", false);

  /** Largest key length, in bytes, of the spaces with short keys. */
  public static final int SHORT_KEY_BYTES = 32;

  private final String storedName;
  private final boolean shortKeys;

  Space(String storedName, boolean shortKeys) {
    this.storedName = storedName;
    this.shortKeys = shortKeys;
  }

  /** The name of the space on disk. */
  public String storedName() {
    return storedName;
  }

  /** Whether the keys have at most {@link #SHORT_KEY_BYTES} bytes. */
  public boolean shortKeys() {
    return shortKeys;
  }

  /**
   * Compares the bytes between position and limit of two keys in the order of every space:
   * unsigned, and a prefix before the longer key. Both buffers must be big-endian.
   */
  public static int compareKeys(ByteBuffer left, ByteBuffer right) {
    // Keys are short: the call of ByteBuffer.mismatch costs more than these loops.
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

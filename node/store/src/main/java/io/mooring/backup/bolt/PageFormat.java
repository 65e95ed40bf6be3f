package io.mooring.backup.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The layout of bbolt pages. All numbers are little-endian.
 *
 * <pre>
 *  page     | id 8 | flags 2 | count 2 | overflow 4 | elements, count times | keys and values |
 *  branch element       | pos 4 | key length 4 | child page 8 |
 *  leaf element         | flags 4 | pos 4 | key length 4 | value length 4 |
 *  bucket value         | root page 8 | sequence 8 | the root page itself, if root page is 0 |
 *  meta (after the page header)
 *      | magic 4 | version 4 | page size 4 | flags 4 | root page 8 | sequence 8 |
 *      | freelist page 8 | page count 8 | transaction 8 | FNV-1a checksum of the above, 8 |
 * </pre>
 *
 * <p>{@code overflow} is the number of following pages that belong to this one, and {@code pos} is
 * the offset from the start of the element to its key. The value immediately follows the key.
 */
final class PageFormat {

  static final int HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;
  static final int BUCKET_VALUE_BYTES = 16;

  static final int BRANCH = 0x01;
  static final int LEAF = 0x02;
  static final int META = 0x04;
  static final int FREELIST = 0x10;

  /** Marks a leaf element whose value is a bucket. */
  static final int BUCKET_ELEMENT = 0x01;

  static final int MAGIC = 0xED0CDAED;
  static final int VERSION = 2;

  /** The number of meta bytes that the checksum covers. */
  static final int CHECKED_META_BYTES = 56;

  private PageFormat() {}

  /** Computes the FNV-1a checksum of the meta structure that starts at index {@code from}. */
  static long metaChecksum(ByteBuffer buffer, int from) {
    long hash = 0xcbf29ce484222325L;
    for (int at = from; at < from + CHECKED_META_BYTES; at++) {
      hash = (hash ^ (buffer.get(at) & 0xff)) * 0x100000001b3L;
    }
    return hash;
  }

  static ByteBuffer allocate(int byteCount) {
    return ByteBuffer.allocate(byteCount).order(ByteOrder.LITTLE_ENDIAN);
  }
}

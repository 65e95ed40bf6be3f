package io.mooring.storage.lmdb;

import java.nio.ByteBuffer;

/**
 * The page layout of LMDB's data format 1, the only format that LMDB 0.9 opens. Numbers are in
 * native byte order, and widths are in bytes.
 *
 * <pre>
 *   page:     | number 8 | pad 2 | flags 2 | lower 2 | upper 2 | node offsets 2 each | ... nodes |
 *   branch:   | child, low 4, high 2 | key bytes 2 | key |
 *   leaf:     | value bytes 4 | flags 2 | key bytes 2 | key | value, or its first overflow page 8 |
 *   overflow: | number 8 | pad 2 | flags 2 | page count 4 | value |
 * </pre>
 *
 * <p>{@code lower} is the end of the offset array. The nodes are padded to an even size and fill
 * the page from {@code upper} to its end.
 */
final class LmdbPageFormat {

  static final int FLAGS_AT = 10;
  static final int LOWER_AT = 12;
  static final int UPPER_AT = 14;
  static final int OVERFLOW_COUNT_AT = 12;
  static final int HEADER_BYTES = 16;
  static final int OFFSET_BYTES = Short.BYTES;

  // Page flags.
  static final int BRANCH = 0x01;
  static final int LEAF = 0x02;
  static final int OVERFLOW = 0x04;
  static final int META = 0x08;

  static final int NODE_FLAGS_AT = 4;
  static final int NODE_KEY_BYTES_AT = 6;
  static final int NODE_HEADER_BYTES = 8;

  // Leaf node flags.
  static final int VALUE_ON_OVERFLOW_PAGES = 0x01;
  static final int VALUE_IS_TREE = 0x02;

  private LmdbPageFormat() {}

  /**
   * Returns whether the nodes of a branch or leaf page exactly fill its node area, which shows that
   * no node is missing.
   */
  static boolean isPacked(ByteBuffer in, int pageAt, int pageBytes) {
    int lower = in.getChar(pageAt + LOWER_AT);
    int upper = in.getChar(pageAt + UPPER_AT);
    if (lower < HEADER_BYTES || lower > upper || upper > pageBytes || lower % OFFSET_BYTES != 0) {
      return false;
    }
    boolean leaf = (in.getChar(pageAt + FLAGS_AT) & LEAF) != 0;
    long filled = 0;
    for (int at = HEADER_BYTES; at < lower; at += OFFSET_BYTES) {
      int offset = in.getChar(pageAt + at);
      if (offset < upper || offset + NODE_HEADER_BYTES > pageBytes) {
        return false;
      }
      int node = pageAt + offset;
      long bytes = (long) valueAt(in, node) - node;
      if (leaf) {
        bytes += hasOverflowPages(in, node) ? Long.BYTES : valueBytes(in, node);
      }
      if (offset + bytes > pageBytes) {
        return false;
      }
      filled += bytes + bytes % 2;
    }
    return filled == pageBytes - upper;
  }

  static int rowCount(ByteBuffer page) {
    return (page.getChar(LOWER_AT) - HEADER_BYTES) / OFFSET_BYTES;
  }

  static int nodeOffset(ByteBuffer page, int row) {
    return page.getChar(HEADER_BYTES + row * OFFSET_BYTES);
  }

  static long childPageNumber(ByteBuffer in, int node) {
    return (long) in.getChar(node + NODE_FLAGS_AT) << Integer.SIZE
        | Integer.toUnsignedLong(in.getInt(node));
  }

  static boolean hasOverflowPages(ByteBuffer in, int node) {
    return (in.getChar(node + NODE_FLAGS_AT) & VALUE_ON_OVERFLOW_PAGES) != 0;
  }

  static int valueAt(ByteBuffer in, int node) {
    return node + NODE_HEADER_BYTES + in.getChar(node + NODE_KEY_BYTES_AT);
  }

  static long valueBytes(ByteBuffer in, int node) {
    return Integer.toUnsignedLong(in.getInt(node));
  }
}

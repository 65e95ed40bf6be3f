package io.mooring.storage.lmdb;

import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;

/**
 * The free pages of an environment. LMDB lists them in a tree that lmdbjava cannot open, so this
 * class reads the file, in LMDB's data format 1 and the byte order of the machine.
 *
 * <pre>
 *   page:    | number 8 | pad 2 | flags 2 | lower 2 | upper 2 | offset of each node 2 | ... nodes |
 *   meta:    | header 16 | magic 4 | ... | at 40: page size 4 | ... | at 80: root of the tree 8
 *            | ... | at 136: last page 8 | commit 8 |
 *   branch:  | child, low 4, high 2 | key bytes 2 | key |
 *   leaf:    | value bytes 4 | flags 2 | key bytes 2 | key | value, or its first own page 8 |
 *   value:   | count 8 | number of each free page 8 |
 * </pre>
 *
 * <p>Pages 0 and 1 are metas. No write transaction may be open while the list is read.
 */
final class FreeList {

  private static final int FLAGS_AT = 10;
  private static final int LOWER_AT = 12;
  private static final int HEADER_BYTES = 16;
  private static final int BRANCH = 0x01;

  private static final int MAGIC = 0xbeefc0de;
  private static final int PAGE_BYTES_AT = 40;
  private static final int MAX_PAGE_BYTES = 64 << 10;
  private static final int ROOT_AT = 80;
  private static final int LAST_PAGE_AT = 136;
  private static final int COMMIT_AT = 144;
  private static final int META_BYTES = COMMIT_AT + Long.BYTES;
  private static final long NO_PAGE = -1;

  private static final int NODE_FLAGS_AT = 4;
  private static final int NODE_KEY_BYTES_AT = 6;
  private static final int NODE_HEADER_BYTES = 8;
  private static final int VALUE_ON_OWN_PAGES = 0x01;

  /** One commit may free millions of pages; their numbers are read in parts of this size. */
  private static final int READ_BYTES = 64 << 10;

  private final RandomAccessFile file;
  private final int pageBytes;
  private final BitSet free = new BitSet();
  private long lastPage;

  private FreeList(RandomAccessFile file, int pageBytes) {
    this.file = file;
    this.pageBytes = pageBytes;
  }

  /**
   * Returns how much of the free space can take values of a size, each in adjacent pages.
   *
   * @throws IOException also if the list is damaged
   */
  static long bytesFor(long valueBytes, Path data, int pageBytes) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(data.toFile(), "r")) {
      FreeList list = new FreeList(file, pageBytes);
      list.readTree();
      return list.pagesInRunsOf((HEADER_BYTES + valueBytes + pageBytes - 1) / pageBytes)
          * pageBytes;
    } catch (IndexOutOfBoundsException | ArithmeticException e) {
      throw new IOException("the list of free pages is damaged", e);
    }
  }

  /**
   * Returns whether a file ends before a page that is in use, whose read would end the process with
   * SIGBUS. A whole file may end before its last page, too: LMDB does not write a page that is
   * freed in the transaction that took it. What is no file of LMDB is left for LMDB to refuse.
   *
   * @throws IOException also if the list is damaged
   */
  static boolean isCut(Path data) throws IOException {
    if (data.toFile().length() < META_BYTES) {
      return false;
    }
    try (RandomAccessFile file = new RandomAccessFile(data.toFile(), "r")) {
      int pageBytes = pageBytes(file);
      return pageBytes > 0 && new FreeList(file, pageBytes).usesPageFrom(file.length() / pageBytes);
    } catch (EOFException e) {
      return true;
    } catch (IndexOutOfBoundsException | ArithmeticException e) {
      throw new IOException("the list of free pages is damaged", e);
    }
  }

  /** Returns the size of a file without what follows its last page; 0 if it is missing. */
  static long bytesToLastPage(Path data) throws IOException {
    long length = data.toFile().length();
    if (length < 2L * MAX_PAGE_BYTES) {
      return length;
    }
    try (RandomAccessFile file = new RandomAccessFile(data.toFile(), "r")) {
      int pageBytes = pageBytes(file);
      if (pageBytes == 0) {
        return length;
      }
      long lastPage = new FreeList(file, pageBytes).newestMeta().getLong(LAST_PAGE_AT);
      return lastPage >= 0 && lastPage < length / pageBytes ? (lastPage + 1) * pageBytes : length;
    }
  }

  /** Returns the size of a page; 0 for what is no file of LMDB. */
  private static int pageBytes(RandomAccessFile file) throws IOException {
    ByteBuffer first = new FreeList(file, 0).read(0, META_BYTES);
    int bytes = first.getInt(PAGE_BYTES_AT);
    boolean valid =
        first.getInt(HEADER_BYTES) == MAGIC && bytes >= META_BYTES && bytes <= MAX_PAGE_BYTES;
    return valid ? bytes : 0;
  }

  private boolean usesPageFrom(long page) throws IOException {
    if (page > newestMeta().getLong(LAST_PAGE_AT)) {
      return false;
    }
    readTree();
    return free.nextClearBit(Math.toIntExact(page)) <= lastPage;
  }

  private long pagesInRunsOf(long runPages) {
    long pages = 0;
    for (int start = free.nextSetBit(0); start >= 0; ) {
      int end = free.nextClearBit(start);
      pages += (end - start) / runPages * runPages;
      start = free.nextSetBit(end);
    }
    return pages;
  }

  private ByteBuffer newestMeta() throws IOException {
    ByteBuffer first = read(0, pageBytes);
    ByteBuffer second = read(pageBytes, pageBytes);
    return first.getLong(COMMIT_AT) > second.getLong(COMMIT_AT) ? first : second;
  }

  private void readTree() throws IOException {
    ByteBuffer meta = newestMeta();
    lastPage = meta.getLong(LAST_PAGE_AT);
    Deque<Long> unread = new ArrayDeque<>();
    if (meta.getLong(ROOT_AT) != NO_PAGE) {
      unread.push(meta.getLong(ROOT_AT));
    }
    for (long pagesRead = 0; !unread.isEmpty(); pagesRead++) {
      if (pagesRead > lastPage) {
        throw new IOException("the list of free pages has a cycle");
      }
      long pageAt = checked(unread.pop()) * pageBytes;
      ByteBuffer page = read(pageAt, pageBytes);
      for (int at = HEADER_BYTES; at < page.getChar(LOWER_AT); at += Short.BYTES) {
        int node = page.getChar(at);
        int flags = page.getChar(node + NODE_FLAGS_AT);
        int valueAt = node + NODE_HEADER_BYTES + page.getChar(node + NODE_KEY_BYTES_AT);
        if ((page.getChar(FLAGS_AT) & BRANCH) != 0) {
          unread.push((long) flags << Integer.SIZE | Integer.toUnsignedLong(page.getInt(node)));
        } else if ((flags & VALUE_ON_OWN_PAGES) != 0) {
          readLongValue(checked(page.getLong(valueAt)) * pageBytes + HEADER_BYTES);
        } else {
          add(page, valueAt + Long.BYTES, page.getLong(valueAt));
        }
      }
    }
  }

  private void readLongValue(long valueAt) throws IOException {
    long count = checked(read(valueAt, Long.BYTES).getLong(0));
    long end = valueAt + Long.BYTES + count * Long.BYTES;
    for (long at = valueAt + Long.BYTES; at < end; at += READ_BYTES) {
      int bytes = (int) Math.min(READ_BYTES, end - at);
      add(read(at, bytes), 0, bytes / Long.BYTES);
    }
  }

  private void add(ByteBuffer numbers, int firstAt, long count) throws IOException {
    for (int i = 0; i < count; i++) {
      free.set(Math.toIntExact(checked(numbers.getLong(firstAt + i * Long.BYTES))));
    }
  }

  /** Returns a page number or a count of pages, if the file has so many. */
  private long checked(long pages) throws IOException {
    if (pages < 0 || pages > lastPage) {
      throw new IOException("the list of free pages names page " + pages + " of " + lastPage);
    }
    return pages;
  }

  private ByteBuffer read(long position, int bytes) throws IOException {
    byte[] content = new byte[bytes];
    file.seek(position);
    file.readFully(content);
    return ByteBuffer.wrap(content).order(ByteOrder.nativeOrder());
  }
}

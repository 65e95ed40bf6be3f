package io.mooring.storage.lmdb;

import static io.mooring.storage.lmdb.LmdbPageFormat.FLAGS_AT;
import static io.mooring.storage.lmdb.LmdbPageFormat.HEADER_BYTES;
import static io.mooring.storage.lmdb.LmdbPageFormat.LEAF;
import static io.mooring.storage.lmdb.LmdbPageFormat.LOWER_AT;
import static io.mooring.storage.lmdb.LmdbPageFormat.NODE_FLAGS_AT;
import static io.mooring.storage.lmdb.LmdbPageFormat.NODE_HEADER_BYTES;
import static io.mooring.storage.lmdb.LmdbPageFormat.NODE_KEY_BYTES_AT;
import static io.mooring.storage.lmdb.LmdbPageFormat.OFFSET_BYTES;

import com.kenai.jffi.PageManager;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Reads rows directly from the leaf page at which a read transaction's cursor is positioned. This
 * avoids one native call per row, which would cost as much as reading the row.
 *
 * <p>{@link LmdbPageFormat} describes the layout. A page is used only if this class finds the
 * cursor's current row at the same address as LMDB did. Otherwise, and for values on overflow
 * pages, {@link #enter} and {@link #next} return false and the caller must fall back to the cursor.
 *
 * <p>The returned buffers are valid until the next call. They point to pages that do not change
 * during the read transaction. Not thread-safe.
 */
final class LeafPage {

  /** The page size of an environment. */
  static final class Geometry {

    private final int pageBytes;

    /**
     * @param pageBytes the environment's page size. Rows are read directly from pages only if an
     *     LMDB page cannot span several OS pages
     */
    Geometry(long pageBytes) {
      long osPageBytes = PageManager.getInstance().pageSize();
      boolean fits = Long.bitCount(pageBytes) == 1 && pageBytes <= osPageBytes;
      this.pageBytes = fits ? (int) pageBytes : 0;
    }
  }

  private static final int CACHE_LINE_BYTES = 64;
  private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0);

  /** The size of the address range that one buffer covers, which spans many whole pages. */
  private static final long WINDOW_BYTES = 1 << 30;

  private final int pageBytes;
  private long pageAddress;
  private long windowAddress;

  /** A buffer over the memory around the page, and the page's offset in it. */
  private ByteBuffer window = EMPTY_BUFFER;

  private int pageAt;
  private ByteBuffer key = EMPTY_BUFFER;
  private ByteBuffer value = EMPTY_BUFFER;

  /** The index of the current row, and the number of rows on the page. */
  private int index;

  private int rows;

  /** Never read. It keeps the JIT compiler from eliminating the prefetch. */
  @SuppressWarnings("unused")
  private long prefetched;

  LeafPage(Geometry geometry) {
    pageBytes = geometry.pageBytes;
  }

  /**
   * Switches to the page that contains a cursor's current row, so that {@link #next} continues
   * after that row. A page with missing rows is rejected as corrupt, so that range reads and
   * watches never silently skip rows.
   *
   * @return false if this page's rows must be read with the cursor
   */
  boolean enter(ByteBuffer rowKey, ByteBuffer rowValue) {
    rows = 0;
    if (pageBytes == 0) {
      return false;
    }
    long keyAddress = address(rowKey);
    long start = keyAddress & -pageBytes;
    if (start != pageAddress) {
      pageAddress = start;
      moveWindow(start);
      pageAt = (int) (start - windowAddress);
      prefetch();
      if (window.getChar(pageAt + FLAGS_AT) != LEAF
          || !LmdbPageFormat.isPacked(window, pageAt, pageBytes)) {
        throw LmdbErrors.corrupt("page " + window.getLong(pageAt) + " has lost or misplaced rows");
      }
    }
    if (rowValue.remaining() == 0 || address(rowValue) != keyAddress + rowKey.remaining()) {
      return false;
    }
    int rowCount = (window.getChar(pageAt + LOWER_AT) - HEADER_BYTES) / OFFSET_BYTES;
    int nodeOffset = (int) (keyAddress - start) - NODE_HEADER_BYTES;
    for (int i = 0; i < rowCount; i++) {
      if (offset(i) == nodeOffset) {
        index = i;
        rows = rowCount;
        return true;
      }
    }
    return false;
  }

  /** Returns the address of a buffer's first byte, even if a reader has moved its position. */
  private static long address(ByteBuffer buffer) {
    return MemorySegment.ofBuffer(buffer).address() - buffer.position();
  }

  /**
   * Creates a new buffer only if the page is outside the current one. Creating a buffer per page
   * would cost as much as reading two rows.
   */
  @SuppressWarnings("restricted") // LMDB's binding already needs native access
  private void moveWindow(long address) {
    long start = address & -WINDOW_BYTES;
    if (start != windowAddress) {
      windowAddress = start;
      window =
          MemorySegment.ofAddress(start)
              .reinterpret(WINDOW_BYTES)
              .asByteBuffer()
              .order(ByteOrder.nativeOrder());
      key = window.duplicate();
      value = window.asReadOnlyBuffer();
    }
  }

  /**
   * Touches all of the page's cache lines with independent loads, so that the cache misses overlap.
   * Reading row by row would wait for each line in turn.
   */
  private void prefetch() {
    long sum = 0;
    int end = pageAt + pageBytes;
    for (int at = pageAt; at < end; at += CACHE_LINE_BYTES) {
      sum += window.getLong(at);
    }
    prefetched = sum;
  }

  private int offset(int row) {
    return window.getShort(pageAt + HEADER_BYTES + row * OFFSET_BYTES) & 0xffff;
  }

  /**
   * Moves to the next row of the page.
   *
   * @return false if the page has no more rows, or if the next row is not entirely on this page
   */
  boolean next() {
    if (index + 1 >= rows) {
      return false;
    }
    int node = pageAt + offset(index + 1);
    if (window.getShort(node + NODE_FLAGS_AT) != 0) {
      return false;
    }
    index++;
    int valueBytes = window.getInt(node);
    int keyAt = node + NODE_HEADER_BYTES;
    int valueAt = keyAt + (window.getShort(node + NODE_KEY_BYTES_AT) & 0xffff);
    key.limit(valueAt).position(keyAt);
    value.limit(valueAt + valueBytes).position(valueAt);
    return true;
  }

  /** Returns the current row's key. Valid after {@link #next} has returned true. */
  ByteBuffer key() {
    return key;
  }

  /** Returns the current row's value. Valid after {@link #next} has returned true. */
  ByteBuffer value() {
    return value;
  }
}

package io.mooring.storage.lmdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.BitSet;

/**
 * The free pages of an environment. LMDB keeps them in a tree that lmdbjava cannot open, so this
 * class reads the {@link LmdbDataFile} directly. No write transaction may be open during the read.
 */
final class FreeList {

  private final LmdbDataFile file;
  private final LmdbDataFile.Meta meta;
  private final BitSet free = new BitSet();

  private FreeList(LmdbDataFile file) throws IOException {
    this.file = file;
    this.meta = file.newestMeta();
    if (meta.free().root() != LmdbDataFile.NO_PAGE) {
      readSubtree(meta.free().root(), meta.free().depth());
    }
  }

  /**
   * Returns how much of the free space can hold values of the given size, each in contiguous pages.
   */
  static long usableBytesFor(long valueBytes, Path dataFile, int pageBytes) throws IOException {
    try (LmdbDataFile file = new LmdbDataFile(dataFile)) {
      long runPages = (LmdbPageFormat.HEADER_BYTES + valueBytes + pageBytes - 1) / pageBytes;
      return new FreeList(file).pagesInRunsOf(runPages) * pageBytes;
    }
  }

  /**
   * Rejects the file if a page that is in use lies past its end, because reading that page would
   * kill the process with SIGBUS. Free pages may lie past the end of an intact file, since LMDB
   * does not write a page that is allocated and freed in the same transaction. Called before LMDB
   * maps the file.
   */
  static void checkNotTruncated(Path dataFile) {
    if (LmdbDataFile.isMissingOrEmpty(dataFile)) {
      return;
    }
    try (LmdbDataFile file = new LmdbDataFile(dataFile)) {
      long end = file.pageCount();
      long lastPage = file.newestMeta().lastPage();
      if (end <= lastPage
          && new FreeList(file).free.nextClearBit(Math.toIntExact(end)) <= lastPage) {
        throw file.truncatedError();
      }
    } catch (IOException e) {
      throw LmdbDataFile.unreadable(dataFile, e);
    }
  }

  /** Returns the file's size up to the end of its last page, or 0 if the file is missing. */
  static long bytesToLastPage(Path dataFile) throws IOException {
    if (LmdbDataFile.isMissingOrEmpty(dataFile)) {
      return 0;
    }
    try (LmdbDataFile file = new LmdbDataFile(dataFile)) {
      long lastPage = Math.max(file.readMeta(0).lastPage(), file.readMeta(1).lastPage());
      return Math.min(file.pageCount(), lastPage + 1) * file.pageBytes();
    }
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

  private void readSubtree(long pageNumber, int depth) throws IOException {
    ByteBuffer page =
        file.readPage(meta, pageNumber, depth > 1 ? LmdbPageFormat.BRANCH : LmdbPageFormat.LEAF);
    for (int row = 0; row < LmdbPageFormat.rowCount(page); row++) {
      int node = LmdbPageFormat.nodeOffset(page, row);
      if (depth > 1) {
        readSubtree(LmdbPageFormat.childPageNumber(page, node), depth - 1);
      } else {
        file.readFreePages(meta, page, node, freePage -> free.set(Math.toIntExact(freePage)));
      }
    }
  }
}

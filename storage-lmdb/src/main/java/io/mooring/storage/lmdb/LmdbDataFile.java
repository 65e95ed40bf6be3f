package io.mooring.storage.lmdb;

import io.mooring.api.storage.EngineException;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongConsumer;

/**
 * Reads LMDB's data file without native code or the memory map, so that corruption cannot crash the
 * process. Pages 0 and 1 are meta pages, which commits overwrite alternately. Widths are in bytes.
 *
 * <pre>
 *   meta:  | header 16 | magic 4 | version 4 | address 8 | map 8 | free page tree | main tree
 *          | last page 8 | commit 8 |
 *   tree:  | page size 4 | flags 2 | depth 2 | branches 8 | leaves 8 | overflow pages 8
 *          | rows 8 | root 8 |
 * </pre>
 *
 * <p>The rows of the main tree describe the trees of the named databases. Corruption is reported as
 * an {@link EngineException} of kind {@code CORRUPT}.
 */
final class LmdbDataFile implements Closeable {

  static final int META_PAGES = 2;
  static final long NO_PAGE = -1;

  private static final int MAGIC = 0xbeefc0de;
  private static final int VERSION = 1;
  private static final int VERSION_AT = 20;
  private static final int FREE_TREE_AT = 40;
  private static final int MAIN_TREE_AT = 88;
  private static final int LAST_PAGE_AT = 136;
  private static final int COMMIT_AT = 144;
  private static final int META_BYTES = COMMIT_AT + Long.BYTES;
  private static final int MAX_PAGE_BYTES = 64 << 10;

  /** The size limit for reading a run of pages, or the numbers of the pages that a commit freed. */
  private static final int READ_CHUNK_BYTES = 64 << 10;

  /** The contents of a meta page, which describe the file after a commit. */
  record Meta(long commit, long lastPage, Tree free, Tree main) {}

  /** A tree's descriptor. {@code pages} is the total of its branch, leaf and overflow pages. */
  record Tree(int flags, int depth, long pages, long rows, long root) {

    static final int BYTES = 48;

    static Tree at(ByteBuffer in, int at) {
      long pages = in.getLong(at + 8) + in.getLong(at + 16) + in.getLong(at + 24);
      return new Tree(
          in.getChar(at + 4), in.getChar(at + 6), pages, in.getLong(at + 32), in.getLong(at + 40));
    }
  }

  private final Path path;
  private final RandomAccessFile file;
  private final int pageBytes;

  /** The consecutive pages that were read last. */
  private ByteBuffer run = ByteBuffer.allocate(0);

  private long runFirstPage;

  /** Opens a file and validates the meta page fields that commits never change. */
  LmdbDataFile(Path path) throws IOException {
    this.path = path;
    if (Files.notExists(path)) {
      throw corrupt("is missing");
    }
    file = new RandomAccessFile(path.toFile(), "r");
    try {
      pageBytes = readPageBytes();
    } catch (IOException | EngineException e) {
      file.close();
      throw e;
    }
  }

  private int readPageBytes() throws IOException {
    ByteBuffer first = read(0, META_BYTES);
    int bytes = first.getInt(FREE_TREE_AT);
    if (!isMeta(first) || bytes < META_BYTES || bytes > MAX_PAGE_BYTES) {
      throw corrupt(0, "is not a meta page");
    }
    ByteBuffer second = read(bytes, META_BYTES);
    int version = first.getInt(VERSION_AT);
    if (!isMeta(second)
        || second.getInt(FREE_TREE_AT) != bytes
        || second.getInt(VERSION_AT) != version) {
      throw corrupt(1, "does not match page 0");
    }
    if (version != VERSION) {
      throw new EngineException(
          EngineException.Kind.INCOMPATIBLE,
          path + " has unsupported LMDB data format " + version,
          null);
    }
    return bytes;
  }

  private static boolean isMeta(ByteBuffer page) {
    return page.getChar(LmdbPageFormat.FLAGS_AT) == LmdbPageFormat.META
        && page.getInt(LmdbPageFormat.HEADER_BYTES) == MAGIC;
  }

  static Path pathIn(Path directory) {
    return directory.resolve("data.mdb");
  }

  /** Whether the file is missing or empty, in which case LMDB would initialize it. */
  static boolean isMissingOrEmpty(Path path) {
    return path.toFile().length() == 0;
  }

  int pageBytes() {
    return pageBytes;
  }

  long pageCount() throws IOException {
    return file.length() / pageBytes;
  }

  /** Returns the meta page that LMDB would use to open the file. No commit may be in progress. */
  Meta newestMeta() throws IOException {
    Meta first = readMeta(0);
    Meta second = readMeta(1);
    int page = Long.compareUnsigned(first.commit, second.commit) < 0 ? 1 : 0;
    Meta newest = page == 0 ? first : second;
    if (newest.commit < 0 || newest.commit % META_PAGES != page || newest.lastPage < 1) {
      throw corrupt(page, "does not describe a commit");
    }
    return newest;
  }

  /** Returns the current contents of the meta page that the given commit wrote to. */
  Meta readMeta(long commit) throws IOException {
    ByteBuffer page = read(commit % META_PAGES * pageBytes, META_BYTES);
    return new Meta(
        page.getLong(COMMIT_AT),
        page.getLong(LAST_PAGE_AT),
        Tree.at(page, FREE_TREE_AT),
        Tree.at(page, MAIN_TREE_AT));
  }

  /**
   * Reads a page of a commit, and checks that its page number and flags are as expected and that no
   * rows are missing. Pages are buffered, so all calls must be for the same commit.
   */
  ByteBuffer readPage(Meta meta, long number, int flags) throws IOException {
    ByteBuffer page = readAhead(checkPageNumber(meta, number));
    if (page.getLong(0) != number || page.getChar(LmdbPageFormat.FLAGS_AT) != flags) {
      throw corrupt(number, "has an invalid header");
    }
    if (flags != LmdbPageFormat.OVERFLOW && !LmdbPageFormat.isPacked(page, 0, pageBytes)) {
      throw corrupt(number, "has lost or misplaced rows");
    }
    return page;
  }

  /**
   * Returns a page, from the last run of pages if possible. Appended rows fill consecutive pages,
   * so each run that directly follows the last one is twice as long.
   */
  private ByteBuffer readAhead(long number) throws IOException {
    long runPages = run.capacity() / pageBytes;
    if (number < runFirstPage || number >= runFirstPage + runPages) {
      long pages = 1;
      if (number == runFirstPage + runPages) {
        long maxPages = Math.min(READ_CHUNK_BYTES / pageBytes, pageCount() - number);
        pages = Math.max(1, Math.min(2 * runPages, maxPages));
      }
      run = read(number * pageBytes, (int) pages * pageBytes);
      runFirstPage = number;
    }
    return run.slice((int) (number - runFirstPage) * pageBytes, pageBytes).order(run.order());
  }

  /** Reads a row of the free page tree, whose value is {@code | count 8 | each page number 8 |}. */
  void readFreePages(Meta meta, ByteBuffer leaf, int node, LongConsumer sink) throws IOException {
    long leafNumber = leaf.getLong(0);
    int inLeaf = LmdbPageFormat.valueAt(leaf, node);
    long valueAt =
        LmdbPageFormat.hasOverflowPages(leaf, node)
            ? checkPageNumber(meta, leaf.getLong(inLeaf)) * pageBytes + LmdbPageFormat.HEADER_BYTES
            : leafNumber * pageBytes + inLeaf;
    long count = read(valueAt, Long.BYTES).getLong();
    if (count < 0 || count >= LmdbPageFormat.valueBytes(leaf, node) / Long.BYTES) {
      throw corrupt(leafNumber, "has an invalid free page count");
    }
    long end = valueAt + Long.BYTES + count * Long.BYTES;
    for (long at = valueAt + Long.BYTES; at < end; at += READ_CHUNK_BYTES) {
      ByteBuffer numbers = read(at, (int) Math.min(READ_CHUNK_BYTES, end - at));
      while (numbers.hasRemaining()) {
        sink.accept(checkPageNumber(meta, numbers.getLong()));
      }
    }
  }

  /** Returns the page number, or throws if the commit has no such page. */
  long checkPageNumber(Meta meta, long number) {
    if (number < META_PAGES || number > meta.lastPage) {
      throw corrupt(number, "is referenced but does not exist");
    }
    return number;
  }

  private ByteBuffer read(long position, int bytes) throws IOException {
    byte[] content = new byte[bytes];
    try {
      file.seek(position);
      file.readFully(content);
    } catch (EOFException e) {
      throw truncatedError();
    }
    return ByteBuffer.wrap(content).order(ByteOrder.nativeOrder());
  }

  EngineException truncatedError() throws IOException {
    return corrupt("was truncated to " + file.length() + " bytes");
  }

  EngineException corrupt(long page, String detail) {
    return corrupt("is corrupted: page " + page + " " + detail);
  }

  private EngineException corrupt(String detail) {
    return new EngineException(EngineException.Kind.CORRUPT, path + " " + detail, null);
  }

  static EngineException unreadable(Path path, IOException cause) {
    return new EngineException(
        EngineException.Kind.IO, "cannot read " + path + ": " + cause, cause);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}

package io.mooring.storage.lmdb;

import io.mooring.api.storage.FileCheck;
import io.mooring.storage.lmdb.LmdbDataFile.Meta;
import io.mooring.storage.lmdb.LmdbDataFile.Tree;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies every tree in LMDB's file, without native code. LMDB has no checksums and trusts every
 * page: a bad offset crashes it, and a bad key in a branch page hides rows from gets but not from
 * range scans.
 *
 * <p>Each page must have the correct page number, the right type for its depth, no gaps between its
 * nodes, and ascending keys within the bounds set by its parent. Each step reads the newest commit
 * and resumes at the key where the previous step stopped. If nothing is committed between steps, as
 * at startup, the check also verifies each tree's row count and detects pages that are referenced
 * twice, or are both in use and free.
 */
final class PageCheck implements FileCheck {

  /** A step takes about a millisecond, if the pages are in memory. */
  private static final int PAGES_PER_STEP = 256;

  /** The maximum depth that LMDB's cursors support. */
  private static final int MAX_DEPTH = 32;

  /**
   * The flags that affect how LMDB reads a tree. The free page tree's flags also include the
   * environment's.
   */
  private static final int ORDER_FLAGS = 0x7e;

  private static final int INTEGER_KEYS = 0x08;
  private static final byte[] EMPTY_KEY = {};

  private final Path dataFile;
  private final @Nullable LmdbStore openStore;

  // Where the next step resumes. Tree 0 is the free page tree, and the named databases follow.
  private int treeIndex;
  private byte[] resumeKey = EMPTY_KEY;

  private @Nullable Meta firstMeta;

  /** The pages found so far, whether in use or free. Null once the commit has changed. */
  private @Nullable BitSet referencedPages = new BitSet();

  private long treeRows;

  /**
   * Creates a check for a directory.
   *
   * @param openStore the store that has the directory open, or null if there is none
   */
  PageCheck(Path directory, @Nullable LmdbStore openStore) {
    this.dataFile = LmdbDataFile.pathIn(directory);
    this.openStore = openStore;
  }

  @Override
  public boolean step() {
    if (openStore == null && LmdbDataFile.isMissingOrEmpty(dataFile)) {
      return false;
    }
    try (LmdbDataFile file = new LmdbDataFile(dataFile)) {
      return openStore == null
          ? new Step(file, file.newestMeta()).run()
          : stepOnOpenStore(openStore, file);
    } catch (IOException e) {
      throw LmdbDataFile.unreadable(dataFile, e);
    }
  }

  /**
   * Runs a step while the writer may be committing. An open view keeps the writer from reusing the
   * pages of the view's commit, but not from overwriting that commit's meta page.
   */
  private boolean stepOnOpenStore(LmdbStore store, LmdbDataFile file) throws IOException {
    try (LmdbView view = store.view()) {
      Meta meta = file.readMeta(view.commitId());
      try (LmdbView later = store.view()) {
        if (later.commitId() != view.commitId()) {
          return true;
        }
      }
      if (meta.commit() != view.commitId()) {
        throw file.corrupt(
            view.commitId() % LmdbDataFile.META_PAGES, "does not belong to the latest commit");
      }
      return new Step(file, meta).run();
    }
  }

  /** One step of the check, which reads a single commit. */
  private final class Step {
    private final LmdbDataFile file;
    private final Meta meta;
    private long pagesRead;

    Step(LmdbDataFile file, Meta meta) {
      this.file = file;
      this.meta = meta;
    }

    /** Returns whether another step is needed. */
    boolean run() throws IOException {
      List<Tree> trees = readTrees();
      if (meta.lastPage() >= Integer.MAX_VALUE || (firstMeta != null && !firstMeta.equals(meta))) {
        referencedPages = null;
      }
      if (firstMeta == null && meta.main().root() != LmdbDataFile.NO_PAGE) {
        markReferenced(meta.main().root());
      }
      firstMeta = Objects.requireNonNullElse(firstMeta, meta);
      for (; treeIndex < trees.size(); treeIndex++) {
        Tree tree = trees.get(treeIndex);
        checkTreeDescriptor(tree, inFreePageTree());
        if (tree.depth() > 0 && !walk(tree.root(), tree.depth(), EMPTY_KEY, null)) {
          return true;
        }
        if (referencedPages != null && treeRows != tree.rows()) {
          throw file.corrupt(
              tree.root(), "leads to %s rows instead of %s".formatted(treeRows, tree.rows()));
        }
        resumeKey = EMPTY_KEY;
        treeRows = 0;
      }
      return false;
    }

    /**
     * Returns the free page tree followed by the named trees, whose descriptors all fit in one
     * leaf. Some may be missing if the process was killed while creating them.
     */
    private List<Tree> readTrees() throws IOException {
      List<Tree> trees = new ArrayList<>(List.of(meta.free()));
      Tree main = meta.main();
      checkTreeDescriptor(main, false);
      if (main.depth() == 0) {
        return trees;
      }
      ByteBuffer page = file.readPage(meta, main.root(), LmdbPageFormat.LEAF);
      for (int row = 0; row < LmdbPageFormat.rowCount(page); row++) {
        int node = LmdbPageFormat.nodeOffset(page, row);
        if (page.getChar(node + LmdbPageFormat.NODE_FLAGS_AT) != LmdbPageFormat.VALUE_IS_TREE
            || LmdbPageFormat.valueBytes(page, node) != Tree.BYTES
            || !LmdbDatabases.isDatabaseName(
                new String(storedKey(page, node), StandardCharsets.US_ASCII))) {
          throw file.corrupt(main.root(), "has a row that is not a database");
        }
        trees.add(Tree.at(page, LmdbPageFormat.valueAt(page, node)));
      }
      if (main.depth() != 1 || main.rows() != LmdbPageFormat.rowCount(page)) {
        throw file.corrupt(main.root(), "does not list all databases");
      }
      return trees;
    }

    private void checkTreeDescriptor(Tree tree, boolean isFreePageTree) {
      boolean flagsValid =
          isFreePageTree ? (tree.flags() & ORDER_FLAGS) == INTEGER_KEYS : tree.flags() == 0;
      if (!flagsValid
          || tree.depth() > MAX_DEPTH
          || (tree.depth() == 0) != (tree.root() == LmdbDataFile.NO_PAGE)
          || Long.compareUnsigned(tree.pages(), meta.lastPage()) > 0) {
        throw file.corrupt(tree.root(), "is the root of a tree with invalid metadata");
      }
    }

    /**
     * Checks a page and its descendants, skipping what earlier steps have covered.
     *
     * @param high the exclusive upper bound for keys, or null for none
     * @return false if the step stopped before finishing this subtree
     */
    private boolean walk(long number, int depth, byte[] low, byte @Nullable [] high)
        throws IOException {
      boolean leaf = depth == 1;
      ByteBuffer page =
          file.readPage(meta, number, leaf ? LmdbPageFormat.LEAF : LmdbPageFormat.BRANCH);
      pagesRead++;
      if (Arrays.compareUnsigned(low, resumeKey) >= 0) {
        markReferenced(number);
      }
      byte[][] keys = orderedKeys(page, leaf, low, high);
      for (int row = 0; row < keys.length; row++) {
        int node = LmdbPageFormat.nodeOffset(page, row);
        byte[] end = row + 1 < keys.length ? keys[row + 1] : high;
        if (leaf) {
          checkValue(page, node);
        } else if (row > 0 && pagesRead >= PAGES_PER_STEP) {
          resumeKey = keys[row];
          return false;
        } else if (isBelow(resumeKey, end)
            && !walk(LmdbPageFormat.childPageNumber(page, node), depth - 1, keys[row], end)) {
          return false;
        }
      }
      return true;
    }

    /**
     * Returns a page's keys after checking their order. LMDB ignores the first key of a branch
     * page, so the lower bound is used instead.
     */
    private byte[][] orderedKeys(
        ByteBuffer page, boolean leaf, byte[] low, byte @Nullable [] high) {
      byte[][] keys = new byte[LmdbPageFormat.rowCount(page)][];
      for (int row = 0; row < keys.length; row++) {
        byte[] key = row == 0 && !leaf ? low : key(page, LmdbPageFormat.nodeOffset(page, row));
        boolean ascends = row == 0 ? !isBelow(key, low) : isBelow(keys[row - 1], key);
        if (!ascends || !isBelow(key, high)) {
          throw file.corrupt(page.getLong(0), "has a key that is out of order or out of bounds");
        }
        keys[row] = key;
      }
      return keys;
    }

    /** Returns a key in a form that sorts correctly as unsigned bytes. */
    private byte[] key(ByteBuffer page, int node) {
      byte[] key = storedKey(page, node);
      if (!inFreePageTree()) {
        return key;
      }
      if (key.length != Long.BYTES) {
        throw file.corrupt(page.getLong(0), "is not a free page list");
      }
      return ByteBuffer.wrap(key)
          .putLong(page.getLong(node + LmdbPageFormat.NODE_HEADER_BYTES))
          .array();
    }

    private void checkValue(ByteBuffer leaf, int node) throws IOException {
      treeRows++;
      int flags = leaf.getChar(node + LmdbPageFormat.NODE_FLAGS_AT);
      if (flags == LmdbPageFormat.VALUE_ON_OVERFLOW_PAGES) {
        checkOverflowPages(
            leaf.getLong(LmdbPageFormat.valueAt(leaf, node)),
            LmdbPageFormat.valueBytes(leaf, node));
      } else if (flags != 0) {
        throw file.corrupt(leaf.getLong(0), "has a row with invalid flags");
      }
      if (inFreePageTree()) {
        file.readFreePages(meta, leaf, node, this::markReferenced);
      }
    }

    private void checkOverflowPages(long first, long valueBytes) throws IOException {
      long count =
          file.readPage(meta, first, LmdbPageFormat.OVERFLOW)
              .getInt(LmdbPageFormat.OVERFLOW_COUNT_AT);
      pagesRead++;
      if (count * file.pageBytes() < LmdbPageFormat.HEADER_BYTES + valueBytes) {
        throw file.corrupt(first, "is too short for its value");
      }
      if (file.checkPageNumber(meta, first + count - 1) >= file.pageCount()) {
        throw file.truncatedError();
      }
      LongStream.range(first, first + count).forEach(this::markReferenced);
    }

    private void markReferenced(long number) {
      if (referencedPages != null) {
        if (referencedPages.get((int) number)) {
          throw file.corrupt(number, "is referenced twice");
        }
        referencedPages.set((int) number);
      }
    }
  }

  private boolean inFreePageTree() {
    return treeIndex == 0;
  }

  private static boolean isBelow(byte[] key, byte @Nullable [] limit) {
    return limit == null || Arrays.compareUnsigned(key, limit) < 0;
  }

  private static byte[] storedKey(ByteBuffer page, int node) {
    byte[] key = new byte[page.getChar(node + LmdbPageFormat.NODE_KEY_BYTES_AT)];
    page.get(node + LmdbPageFormat.NODE_HEADER_BYTES, key);
    return key;
  }
}

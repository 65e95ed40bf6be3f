package io.mooring.backup.bolt;

import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes a bbolt database sequentially, without seeking. Memory use is bounded by one page per tree
 * level plus the largest entry.
 *
 * <pre>
 *   page 0     1      2        3 …                                              last
 *      | meta | meta | free   | leaf | leaf | … | branch | leaf | … | bucket's | … | names of  |
 *      |  0   |  1   | list,  |      |      |   | above  |      |   | root     |   | buckets,  |
 *      |      |      | empty  |      |      |   | them   |      |   |          |   | the root  |
 *         |      |                                                                    ^
 *         +------+----- root page and number of pages --------------------------------+
 * </pre>
 *
 * <p>Trees are written bottom-up, because a branch page refers to its children. However, the meta
 * pages come first, and must contain the root page and the page count. A {@link BoltSizer}
 * therefore makes a first pass over the same content. It needs only lengths, so it copies nothing
 * and takes a fraction of the time of the second pass. It also yields the file size, which the
 * first message of a backup reports to the client.
 *
 * <p>The alternatives cost more. Reserving a page for the root in advance requires an upper bound
 * on the page count, and padding the gap with free pages could double the file size. A temporary
 * file requires as much free disk space as the store occupies, just when an operator may be short
 * of it.
 *
 * <p>The caller may pause between calls for as long as the consumer of the pages needs. Each call
 * writes at most the previous entry and the pages that it completes. Only one thread may use a
 * writer at a time.
 */
public final class BoltWriter {

  /** bbolt's maximum key length. */
  public static final int MAX_KEY_BYTES = 32768;

  private static final int META_COUNT = 2;
  private static final int FREELIST_PAGE = META_COUNT;
  static final int FIRST_TREE_PAGE = FREELIST_PAGE + 1;
  private static final byte[] ZEROS = new byte[TreeLayout.PAGE_BYTES];

  private final Consumer<ByteBuffer> out;
  private final BoltSize size;
  private final Tree buckets = new Tree(PageFormat.BUCKET_ELEMENT);
  private final ByteBuffer singlePage = PageFormat.allocate(TreeLayout.PAGE_BYTES);
  private Tree entries = new Tree(0);
  private byte[] bucketName = new byte[0];
  private long nextPage;
  private long lastPage;

  /**
   * Creates a writer, and writes the meta and freelist pages.
   *
   * @param size the result of running a {@link BoltSizer} over the same content
   * @param out receives one or more whole pages at a time. The buffer is valid only during the call
   */
  public BoltWriter(BoltSize size, Consumer<ByteBuffer> out) {
    this.size = size;
    this.out = out;
    for (int i = 0; i < META_COUNT; i++) {
      writeMeta(i);
    }
    write(newPage(PageFormat.FREELIST, 0, 1), 1);
  }

  /** Starts the next bucket. Names must be in ascending order. */
  public void beginBucket(byte[] name) {
    endBucket();
    Check.that(name.length > 0, "the bucket name is empty");
    bucketName = name.clone();
  }

  /**
   * Adds an entry to the current bucket. Keys must be in ascending unsigned byte order.
   *
   * @param key 1 to {@link #MAX_KEY_BYTES} bytes; its position is not changed
   * @param value may be empty; its position is not changed
   */
  public void addEntry(ByteBuffer key, ByteBuffer value) {
    Check.that(bucketName.length > 0, "an entry was added before any bucket");
    entries.add(key, value);
  }

  /** Writes the remaining pages. */
  public void finish() {
    endBucket();
    buckets.finish();
    Check.that(
        nextPage == size.pageCount(),
        "the page count differs from the computed one",
        nextPage,
        size.pageCount());
    Check.that(
        lastPage == size.rootPage(), "the root page differs from the computed one", lastPage);
  }

  private void endBucket() {
    if (bucketName.length > 0) {
      entries.finish();
      ByteBuffer value = PageFormat.allocate(PageFormat.BUCKET_VALUE_BYTES);
      value.putLong(0, lastPage);
      buckets.add(ByteBuffer.wrap(bucketName), value);
      entries = new Tree(0);
    }
  }

  private void writeMeta(int transaction) {
    ByteBuffer page = newPage(PageFormat.META, 0, 1);
    int meta = PageFormat.HEADER_BYTES;
    page.position(meta);
    page.putInt(PageFormat.MAGIC)
        .putInt(PageFormat.VERSION)
        .putInt(TreeLayout.PAGE_BYTES)
        .putInt(0);
    page.putLong(size.rootPage()).putLong(0);
    page.putLong(FREELIST_PAGE).putLong(size.pageCount()).putLong(transaction);
    page.putLong(PageFormat.metaChecksum(page, meta));
    write(page, 1);
  }

  /** Returns a zeroed page with its header filled in. The buffer is valid until the next call. */
  private ByteBuffer newPage(int type, int count, long pageCount) {
    ByteBuffer page;
    if (pageCount == 1) {
      page = singlePage.clear().put(0, ZEROS);
    } else {
      page = PageFormat.allocate(Math.toIntExact(pageCount * TreeLayout.PAGE_BYTES));
    }
    page.putLong(nextPage).putShort((short) type).putShort((short) count);
    return page.putInt((int) (pageCount - 1));
  }

  private void write(ByteBuffer page, long pageCount) {
    out.accept(page.rewind());
    lastPage = nextPage;
    nextPage += pageCount;
  }

  /** A child of a branch page that has not been written yet. */
  @SuppressWarnings("ArrayRecordComponent") // the array never changes, and is never compared
  private record Child(byte[] key, long page) {}

  /**
   * A B+tree under construction: the content of its next leaf, and the children that have no parent
   * yet.
   */
  private final class Tree implements TreeLayout.PageListener {
    private final TreeLayout layout = new TreeLayout(this);
    private final int elementFlags;
    private final List<List<Child>> levels = new ArrayList<>();

    /** The next leaf's keys and values, concatenated. */
    private byte[] data = new byte[TreeLayout.PAGE_BYTES];

    private int dataBytes;

    /** Alternating key and value lengths. */
    private int[] lengths = new int[64];

    private int lengthCount;
    private byte[] lastKey = new byte[64];
    private int lastKeyBytes;

    Tree(int elementFlags) {
      this.elementFlags = elementFlags;
    }

    void add(ByteBuffer key, ByteBuffer value) {
      int keyBytes = key.remaining();
      int valueBytes = value.remaining();
      Check.that(keyBytes > 0 && keyBytes <= MAX_KEY_BYTES, "invalid key length", keyBytes);
      layout.addEntry(keyBytes, valueBytes);
      if (lengthCount == lengths.length) {
        lengths = Arrays.copyOf(lengths, 2 * lengthCount);
      }
      lengths[lengthCount++] = keyBytes;
      lengths[lengthCount++] = valueBytes;
      append(key, keyBytes);
      checkOrder(keyBytes);
      append(value, valueBytes);
    }

    /**
     * Checks that the key just appended to {@link #data} sorts after the previous key, and saves it
     * for the next check.
     */
    private void checkOrder(int keyBytes) {
      int from = dataBytes - keyBytes;
      int order = Arrays.compareUnsigned(data, from, dataBytes, lastKey, 0, lastKeyBytes);
      Check.that(order > 0, "keys must ascend");
      if (lastKey.length < keyBytes) {
        lastKey = new byte[2 * keyBytes];
      }
      System.arraycopy(data, from, lastKey, 0, keyBytes);
      lastKeyBytes = keyBytes;
    }

    void finish() {
      layout.finish();
    }

    private void append(ByteBuffer source, int length) {
      if (data.length - dataBytes < length) {
        data = Arrays.copyOf(data, Math.max(2 * data.length, Math.addExact(dataBytes, length)));
      }
      source.get(source.position(), data, dataBytes, length);
      dataBytes += length;
    }

    @Override
    public void onLeaf(long pageCount) {
      int count = lengthCount / 2;
      ByteBuffer page = newPage(PageFormat.LEAF, count, pageCount);
      int keyAt = PageFormat.HEADER_BYTES + count * PageFormat.ELEMENT_BYTES;
      for (int i = 0; i < lengthCount; i += 2) {
        int position = keyAt - page.position();
        page.putInt(elementFlags).putInt(position).putInt(lengths[i]).putInt(lengths[i + 1]);
        keyAt += lengths[i] + lengths[i + 1];
      }
      page.put(data, 0, dataBytes);
      write(page, pageCount);
      addChild(0, new Child(count == 0 ? new byte[0] : Arrays.copyOf(data, lengths[0]), lastPage));
      lengthCount = 0;
      dataBytes = 0;
    }

    @Override
    public void onBranch(int level, int childCount, long pageCount) {
      ByteBuffer page = newPage(PageFormat.BRANCH, childCount, pageCount);
      List<Child> children = levels.get(level).subList(0, childCount);
      int keyAt = PageFormat.HEADER_BYTES + childCount * PageFormat.ELEMENT_BYTES;
      for (Child child : children) {
        int position = keyAt - page.position();
        page.putInt(position).putInt(child.key.length).putLong(child.page);
        keyAt += child.key.length;
      }
      for (Child child : children) {
        page.put(child.key);
      }
      write(page, pageCount);
      addChild(level + 1, new Child(children.get(0).key, lastPage));
      children.clear();
    }

    private void addChild(int level, Child child) {
      if (level == levels.size()) {
        levels.add(new ArrayList<>());
      }
      levels.get(level).add(child);
    }
  }
}

package io.mooring.backup.bolt;

import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes a bbolt database from its first byte to its last, without going back and in bounded
 * memory: one page for each level of a tree, and the largest entry.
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
 * <p>Trees are written from the bottom up, since a branch page names its children. The metas come
 * first, however, and name the root and the number of pages. A {@link BoltSizer} therefore goes
 * through the same content before. It needs only lengths, so this first pass copies nothing and
 * takes a small part of the time of the second. It also gives the length of the file, which
 * receivers of a snapshot are told with the first message.
 *
 * <p>The alternatives cost more. A root at a page that is reserved ahead needs an upper bound of
 * the number of pages, and filling the gap with free pages may double the file. A temporary file
 * needs as much free disk as the store, at the time when an operator may be short of it.
 *
 * <p>The caller may pause between two calls for as long as the receiver of the pages needs. Each
 * call writes at most its last entry and the pages that it completes. Confined to one thread at a
 * time.
 */
public final class BoltWriter {

  /** The longest key that bbolt takes. */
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
   * Writes the first pages.
   *
   * @param size what a {@link BoltSizer} has found for the same content
   * @param out takes one or more whole pages at a time; the buffer is valid only during the call
   */
  public BoltWriter(BoltSize size, Consumer<ByteBuffer> out) {
    this.size = size;
    this.out = out;
    for (int i = 0; i < META_COUNT; i++) {
      writeMeta(i);
    }
    write(page(PageFormat.FREELIST, 0, 1), 1);
  }

  /** Begins the next bucket. Names must ascend. */
  public void bucket(byte[] name) {
    endBucket();
    Check.that(name.length > 0, "a bucket without a name");
    bucketName = name.clone();
  }

  /**
   * Adds an entry to the bucket. Keys must ascend, as unsigned bytes.
   *
   * @param key 1 to {@link #MAX_KEY_BYTES} bytes; the position does not change
   * @param value may be empty; the position does not change
   */
  public void entry(ByteBuffer key, ByteBuffer value) {
    Check.that(bucketName.length > 0, "an entry outside of a bucket");
    entries.add(key, value);
  }

  /** Writes the last pages. */
  public void finish() {
    endBucket();
    buckets.finish();
    Check.that(
        nextPage == size.pageCount(), "pages differ from the size", nextPage, size.pageCount());
    Check.that(lastPage == size.rootPage(), "the root differs from the size", lastPage);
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
    ByteBuffer page = page(PageFormat.META, 0, 1);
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

  /** Returns a zeroed page with its header, which is valid until the next call. */
  private ByteBuffer page(int type, int count, long pageCount) {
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

  /** A child of a branch page that is not written yet. */
  @SuppressWarnings("ArrayRecordComponent") // the array never changes, and is never compared
  private record Child(byte[] key, long page) {}

  /** One B+tree: the bytes of its next leaf, and the children that have no parent yet. */
  private final class Tree implements TreeLayout.Pages {
    private final TreeLayout layout = new TreeLayout(this);
    private final int elementFlags;
    private final List<List<Child>> levels = new ArrayList<>();

    /** Keys and values of the next leaf, one behind the other. */
    private byte[] data = new byte[TreeLayout.PAGE_BYTES];

    private int dataBytes;

    /** Lengths of key and value in turn. */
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
      Check.that(keyBytes > 0 && keyBytes <= MAX_KEY_BYTES, "length of a key", keyBytes);
      layout.entry(keyBytes, valueBytes);
      if (lengthCount == lengths.length) {
        lengths = Arrays.copyOf(lengths, 2 * lengthCount);
      }
      lengths[lengthCount++] = keyBytes;
      lengths[lengthCount++] = valueBytes;
      append(key, keyBytes);
      checkOrder(keyBytes);
      append(value, valueBytes);
    }

    /** Compares the key at the end of the data with the one before, and keeps it. */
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
    public void leaf(long pageCount) {
      int count = lengthCount / 2;
      ByteBuffer page = page(PageFormat.LEAF, count, pageCount);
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
    public void branch(int level, int childCount, long pageCount) {
      ByteBuffer page = page(PageFormat.BRANCH, childCount, pageCount);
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

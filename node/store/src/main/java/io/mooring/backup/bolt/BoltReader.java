package io.mooring.backup.bolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bbolt database: buckets by name, and each bucket's entries in key order. Only one page
 * per tree level, including its values, is in memory at a time.
 *
 * <p>It can read any file that etcd writes: with any page size, with or without a freelist, with
 * free pages between used ones, and with small buckets inlined in their parent page. Of the two
 * meta pages, it uses the valid one with the newer transaction.
 *
 * <p>Nothing in the file is trusted. Before a page is used, its ID, type, entry bounds and key
 * order are validated. The first violation aborts the read with a {@link BoltException} that
 * identifies the location. Confined to one thread.
 */
public final class BoltReader implements AutoCloseable {

  /**
   * Far deeper than any real tree: even with only two children per page, this many levels hold 2^64
   * leaves.
   */
  private static final int MAX_LEVELS = 64;

  private static final int MIN_PAGE_BYTES = 512;
  private static final int MAX_PAGE_BYTES = 1 << 20;
  private static final int META_BYTES = PageFormat.HEADER_BYTES + 64;

  /**
   * The size limit for a page that holds one large value. It is far above any request that etcd
   * accepts.
   */
  private static final long MAX_READ_BYTES = 1 << 30;

  private final FileChannel file;
  private final Meta meta;
  private final List<Bucket> buckets = new ArrayList<>();

  /** Receives the entries of a bucket. */
  public interface EntrySink {
    /** Receives an entry. The buffers are valid only during the call. */
    void accept(ByteBuffer key, ByteBuffer value) throws IOException;
  }

  private record Meta(int pageBytes, long rootPage, long pageCount, long transaction) {}

  /**
   * A top-level bucket.
   *
   * @param rootPage 0 if the root page is stored in {@code inline}
   */
  private record Bucket(String name, long rootPage, ByteBuffer inline) {}

  private BoltReader(FileChannel file) throws IOException {
    this.file = file;
    this.meta = readMeta();
    new Walk(
            "the root",
            PageFormat.BUCKET_ELEMENT,
            (name, value) -> {
              if (value.remaining() < PageFormat.BUCKET_VALUE_BYTES) {
                throw new BoltException("invalid bucket value of " + value.remaining() + " bytes");
              }
              ByteBuffer inline = PageFormat.allocate(value.remaining());
              inline.put(value).flip();
              long root = inline.getLong(0);
              inline.position(PageFormat.BUCKET_VALUE_BYTES);
              buckets.add(new Bucket(text(name), root, inline.slice()));
            })
        .readPage(meta.rootPage, 0);
  }

  /** Opens a database and reads the names of its buckets. */
  public static BoltReader open(Path path) throws IOException {
    FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
    try {
      return new BoltReader(file);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /**
   * Returns whether the start of a file contains a meta page, or any other page at the offset that
   * its ID implies. This distinguishes a corrupt database from a file that was never a database.
   */
  public static boolean hasPage(byte[] beginning) {
    ByteBuffer bytes = ByteBuffer.wrap(beginning).order(ByteOrder.LITTLE_ENDIAN);
    int last = beginning.length - PageFormat.HEADER_BYTES - Integer.BYTES;
    if (last >= 0 && bytes.getInt(PageFormat.HEADER_BYTES) == PageFormat.MAGIC) {
      return true;
    }
    Set<Integer> types = Set.of(PageFormat.BRANCH, PageFormat.LEAF, PageFormat.META);
    for (int pageBytes = MIN_PAGE_BYTES; pageBytes <= MAX_PAGE_BYTES; pageBytes *= 2) {
      for (int at = pageBytes; at <= last; at += pageBytes) {
        int type = bytes.getShort(at + Long.BYTES);
        if (bytes.getLong(at) == at / pageBytes && types.contains(type)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Creates the exception for corrupt content in a well-formed page. */
  public static BoltException corrupt(String what) {
    return new BoltException("corrupted: " + what);
  }

  /** Returns the size of the database in bytes. The file may be longer. */
  public long byteCount() {
    return meta.pageCount * meta.pageBytes;
  }

  /** Returns the names of all buckets, in order. */
  public List<String> buckets() {
    return buckets.stream().map(Bucket::name).toList();
  }

  /** Reads all entries of a bucket in key order. A missing bucket is treated as empty. */
  public void read(String bucket, EntrySink sink) throws IOException {
    for (Bucket each : buckets) {
      if (each.name.equals(bucket)) {
        Walk walk = new Walk("bucket " + bucket, 0, sink);
        if (each.rootPage == 0) {
          walk.readInlinePage(each.inline);
        } else {
          walk.readPage(each.rootPage, 0);
        }
      }
    }
  }

  /** Validates the database by reading all entries of all buckets. */
  public void verify() throws IOException {
    for (String bucket : buckets()) {
      read(bucket, (key, value) -> {});
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private Meta readMeta() throws IOException {
    if (file.size() < 2L * MIN_PAGE_BYTES) {
      throw new BoltException("truncated: the file has only " + file.size() + " bytes");
    }
    Meta newest = metaAt(0, 0);
    // The second meta page follows the first. If the first is corrupt, the page size is unknown, so
    // try every size.
    for (int bytes = MIN_PAGE_BYTES; bytes <= MAX_PAGE_BYTES; bytes *= 2) {
      if (newest == null || newest.pageBytes == bytes) {
        Meta second = metaAt(bytes, bytes);
        if (second != null && (newest == null || second.transaction > newest.transaction)) {
          newest = second;
        }
      }
    }
    if (newest == null) {
      throw new BoltException("both meta pages (0 and 1) are corrupted");
    }
    long needed = newest.pageCount * newest.pageBytes;
    if (file.size() < needed) {
      throw new BoltException(
          "truncated: the database is %s bytes, but the file is only %s"
              .formatted(needed, file.size()));
    }
    return newest;
  }

  /**
   * Reads a meta page.
   *
   * @param pageBytes the page size that it must declare, or 0 for any
   * @return null if there is no valid meta page at this offset
   */
  private @Nullable Meta metaAt(long offset, int pageBytes) throws IOException {
    if (offset + META_BYTES > file.size()) {
      return null;
    }
    ByteBuffer page = read(offset, META_BYTES);
    int at = PageFormat.HEADER_BYTES;
    int declaredPageBytes = page.getInt(at + 8);
    Meta found =
        new Meta(
            declaredPageBytes, page.getLong(at + 16), page.getLong(at + 40), page.getLong(at + 48));
    boolean valid =
        page.getInt(at) == PageFormat.MAGIC
            && page.getInt(at + 4) == PageFormat.VERSION
            && page.getLong(at + PageFormat.CHECKED_META_BYTES) == PageFormat.metaChecksum(page, at)
            && (pageBytes == 0 || pageBytes == declaredPageBytes)
            && declaredPageBytes >= MIN_PAGE_BYTES
            && declaredPageBytes <= MAX_PAGE_BYTES
            && found.pageCount > 0
            && found.pageCount <= Long.MAX_VALUE / MAX_PAGE_BYTES;
    return valid ? found : null;
  }

  private ByteBuffer read(long offset, int byteCount) throws IOException {
    ByteBuffer into = PageFormat.allocate(byteCount);
    while (into.hasRemaining()) {
      if (file.read(into, offset + into.position()) < 0) {
        throw new BoltException("the file ends at offset " + (offset + into.position()));
      }
    }
    return into.flip();
  }

  private static String text(ByteBuffer source) {
    return StandardCharsets.UTF_8.decode(source.duplicate()).toString();
  }

  /** One traversal of a tree. */
  private final class Walk {
    private final String tree;
    private final int elementFlags;
    private final EntrySink sink;
    private byte[] lastKey = new byte[64];
    private int lastKeyBytes;

    /** Bounds the traversal, which would otherwise never end if the tree had a cycle. */
    private long pagesLeft = meta.pageCount;

    Walk(String tree, int elementFlags, EntrySink sink) {
      this.tree = tree;
      this.elementFlags = elementFlags;
      this.sink = sink;
    }

    void readInlinePage(ByteBuffer page) throws IOException {
      page.order(ByteOrder.LITTLE_ENDIAN);
      if (page.remaining() < PageFormat.HEADER_BYTES || page.getShort(8) != PageFormat.LEAF) {
        throw corrupt(0, "its inline page is not a leaf");
      }
      readLeaf(0, page);
    }

    void readPage(long id, int level) throws IOException {
      if (id < 2 || id >= meta.pageCount) {
        throw corrupt(id, "out of range; valid pages are 2 to " + (meta.pageCount - 1));
      }
      if (level > MAX_LEVELS || --pagesLeft < 0) {
        throw corrupt(id, "the tree has a cycle");
      }
      long offset = id * meta.pageBytes;
      ByteBuffer page = read(offset, meta.pageBytes);
      if (page.getLong(0) != id) {
        throw corrupt(
            id, "its header identifies it as page " + Long.toUnsignedString(page.getLong(0)));
      }
      long overflow = Integer.toUnsignedLong(page.getInt(12));
      long byteCount = (overflow + 1) * meta.pageBytes;
      if (id + overflow >= meta.pageCount || byteCount > MAX_READ_BYTES) {
        throw corrupt(id, "invalid overflow count of " + overflow + " pages");
      }
      if (overflow > 0) {
        page = read(offset, (int) byteCount);
      }
      switch (page.getShort(8)) {
        case PageFormat.LEAF -> readLeaf(id, page);
        case PageFormat.BRANCH -> readBranch(id, page, level);
        default -> throw corrupt(id, "type " + page.getShort(8) + " is neither branch nor leaf");
      }
    }

    private void readBranch(long id, ByteBuffer page, int level) throws IOException {
      int count = readElementCount(id, page);
      if (count == 0) {
        throw corrupt(id, "the branch page has no children");
      }
      for (int i = 0; i < count; i++) {
        int element = PageFormat.HEADER_BYTES + i * PageFormat.ELEMENT_BYTES;
        ByteBuffer key = slice(id, page, element, page.getInt(element), page.getInt(element + 4));
        // The child's keys are all at or above this key, so all keys read so far must be below it.
        if (lastKeyBytes > 0 && compareWithLast(key) <= 0) {
          throw corrupt(id, "key " + i + " is out of order with earlier pages");
        }
        readPage(page.getLong(element + 8), level + 1);
      }
    }

    private void readLeaf(long id, ByteBuffer page) throws IOException {
      int count = readElementCount(id, page);
      for (int i = 0; i < count; i++) {
        int element = PageFormat.HEADER_BYTES + i * PageFormat.ELEMENT_BYTES;
        int position = page.getInt(element + 4);
        int keyBytes = page.getInt(element + 8);
        ByteBuffer key = slice(id, page, element, position, keyBytes);
        ByteBuffer value =
            slice(id, page, element, (long) position + keyBytes, page.getInt(element + 12));
        if (keyBytes == 0 || (lastKeyBytes > 0 && compareWithLast(key) <= 0)) {
          throw corrupt(id, "key " + i + " is out of order");
        }
        if (page.getInt(element) != elementFlags) {
          throw corrupt(id, "entry " + i + " has invalid flags " + page.getInt(element));
        }
        if (lastKey.length < keyBytes) {
          lastKey = new byte[2 * keyBytes];
        }
        key.get(key.position(), lastKey, 0, keyBytes);
        lastKeyBytes = keyBytes;
        sink.accept(key, value);
      }
    }

    private int readElementCount(long id, ByteBuffer page) throws BoltException {
      int count = Short.toUnsignedInt(page.getShort(10));
      if (PageFormat.HEADER_BYTES + (long) count * PageFormat.ELEMENT_BYTES > page.limit()) {
        throw corrupt(id, "invalid count of " + count + " entries");
      }
      return count;
    }

    private int compareWithLast(ByteBuffer key) {
      byte[] array = key.array();
      int from = key.arrayOffset() + key.position();
      return Arrays.compareUnsigned(array, from, from + key.remaining(), lastKey, 0, lastKeyBytes);
    }

    /** Returns a bounds-checked slice of a page. {@code position} is relative to the element. */
    private ByteBuffer slice(long id, ByteBuffer page, int element, long position, int length)
        throws BoltException {
      long from = element + position;
      if (position < 0 || length < 0 || from + length > page.limit()) {
        throw corrupt(id, "an entry extends past the end of the page");
      }
      return page.slice((int) from, length);
    }

    private BoltException corrupt(long id, String what) {
      return new BoltException(
          "corrupted at page %s (offset %s, %s): %s"
              .formatted(
                  Long.toUnsignedString(id),
                  Long.toUnsignedString(id * meta.pageBytes),
                  tree,
                  what));
    }
  }
}

package io.mooring.backup.bolt;

/**
 * Computes the size of a database before {@link BoltWriter} writes it. It must be given the same
 * buckets and entries in the same order, but needs only their lengths.
 *
 * <p>Only one thread may use it at a time.
 */
public final class BoltSizer {

  private final TreeLayout buckets = new TreeLayout(new PageCounter());
  private TreeLayout entries = new TreeLayout(new PageCounter());
  private int nameBytes;
  private long pageCount = BoltWriter.FIRST_TREE_PAGE;
  private long lastPage;

  /**
   * Starts the next bucket.
   *
   * @param length the length of its name in bytes
   */
  public void beginBucket(int length) {
    endBucket();
    nameBytes = length;
  }

  /** Adds an entry to the current bucket. */
  public void addEntry(int keyBytes, int valueBytes) {
    entries.addEntry(keyBytes, valueBytes);
  }

  /** Returns the size of the database. Nothing may be added afterward. */
  public BoltSize finish() {
    endBucket();
    buckets.finish();
    return new BoltSize(lastPage, pageCount);
  }

  private void endBucket() {
    if (nameBytes > 0) {
      entries.finish();
      buckets.addEntry(nameBytes, PageFormat.BUCKET_VALUE_BYTES);
      entries = new TreeLayout(new PageCounter());
    }
  }

  private final class PageCounter implements TreeLayout.PageListener {
    @Override
    public void onLeaf(long count) {
      lastPage = pageCount;
      pageCount += count;
    }

    @Override
    public void onBranch(int level, int childCount, long count) {
      onLeaf(count);
    }
  }
}

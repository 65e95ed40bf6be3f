package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineOption;

/**
 * Tunes the engine for one kind of byte store. Create a profile with {@link #lazy} or {@link
 * #eager}, which choose suitable values for each release. Immutable.
 */
public final class OrderedProfile {

  /**
   * The overlay size for a {@link #lazy} store, provided that the heap is large enough. A larger
   * overlay makes merging cheaper, because more changes land on the same page. With P pages in
   * {@code latest} and K changes per pass over all keys (about twice the overlay's row count), each
   * change writes P/K x (1 - e^(-K/P)) pages.
   */
  public static final long LAZY_OVERLAY_BYTES = 64L << 20;

  private static final long MIB = 1 << 20;

  /**
   * The {@code cache-bytes} option, for providers that let users set {@link #heapCacheBytes}. The
   * caches use half of this size: a quarter for rows, an eighth for the key filter, and an eighth
   * for the metadata of written keys.
   */
  public static final EngineOption<Long> CACHE_BYTES =
      EngineOption.bytes(
          "cache-bytes",
          "size of the cache of recently used keys, limited by the available heap (default: based"
              + " on heap and store size)",
          MIB,
          1L << 40);

  private static final int LAZY_OVERLAY_ROWS = 100_000;

  private static final int SLAB_BYTES = 256 << 10;

  /** Scanning two half parts, one at each end of a range, takes about 0.2 ms. */
  private static final int PART_KEYS = 512;

  private final int overlayRows;
  private final long overlayBytes;
  private final int transactionRows;
  private final long transactionBytes;
  private final long transactionNs;
  private final long lingerNs;
  private final long heapCacheBytes;
  private final int slabBytes;
  private final int partKeys;

  OrderedProfile(
      int overlayRows,
      long overlayBytes,
      int transactionRows,
      long transactionBytes,
      long transactionNs,
      long lingerNs,
      long heapCacheBytes,
      int slabBytes,
      int partKeys) {
    this.overlayRows = overlayRows;
    this.overlayBytes = overlayBytes;
    this.transactionRows = transactionRows;
    this.transactionBytes = transactionBytes;
    this.transactionNs = transactionNs;
    this.lingerNs = lingerNs;
    this.heapCacheBytes = heapCacheBytes;
    this.slabBytes = slabBytes;
    this.partKeys = partKeys;
  }

  /**
   * Returns a profile that defers merging changes and then merges them in key order. Use it for a
   * store that writes adjacent keys more cheaply than scattered ones, as LMDB and RocksDB do.
   */
  public static OrderedProfile lazy(long heapCacheBytes, long overlayBytes) {
    return new OrderedProfile(
        LAZY_OVERLAY_ROWS,
        overlayBytes,
        10_000,
        8L << 20,
        90_000_000,
        100_000_000,
        heapCacheBytes,
        SLAB_BYTES,
        PART_KEYS);
  }

  /**
   * Returns a profile that merges changes as their commit is written. Use it for a store that
   * handles random writes well, or to save the overlay's memory.
   */
  public static OrderedProfile eager(long heapCacheBytes) {
    return new OrderedProfile(
        0, 0, 5_000, 8L << 20, 50_000_000, 20_000_000, heapCacheBytes, SLAB_BYTES, PART_KEYS);
  }

  /**
   * Returns a profile for tests. Its limits are so small that a few writes make the engine merge,
   * stall and split its transactions.
   */
  public static OrderedProfile tiny() {
    return new OrderedProfile(
        20, 8 << 10, 300, 64 << 10, 5_000_000, 1_000_000, 32 << 10, 4 << 10, 4);
  }

  /**
   * Returns the maximum number of rows that may wait on the heap to be merged in key order. 0
   * merges every row with its commit, which suits a store that handles random writes well.
   */
  public int overlayRows() {
    return overlayRows;
  }

  /** Returns the same limit as {@link #overlayRows}, in bytes. */
  public long overlayBytes() {
    return overlayBytes;
  }

  /** Returns the maximum number of changes in one store transaction. */
  public int transactionRows() {
    return transactionRows;
  }

  /** Returns the same limit as {@link #transactionRows}, in bytes. */
  public long transactionBytes() {
    return transactionBytes;
  }

  /**
   * Returns the target duration of a store transaction. The writer adapts the transaction size to
   * meet it.
   */
  public long transactionNs() {
    return transactionNs;
  }

  /** Returns how long the writer waits for more commits before it writes the first one. */
  public long lingerNs() {
    return lingerNs;
  }

  /**
   * Returns the nominal size of the heap caches; see {@link #CACHE_BYTES}. If that option is not
   * set, the metadata cache may grow to this size, provided that all caches together stay within
   * 1/32 of the heap.
   */
  public long heapCacheBytes() {
    return heapCacheBytes;
  }

  /** Returns the size of each buffer that holds unmerged rows. */
  public int slabBytes() {
    return slabBytes;
  }

  /**
   * Returns the minimum number of keys in each of the parts into which the key space is divided for
   * counting.
   */
  public int partKeys() {
    return partKeys;
  }
}

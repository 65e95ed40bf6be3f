package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineOption;

/**
 * Tunes the engine for one kind of byte store. Create a profile with {@link #lazy} or {@link
 * #eager}.
 *
 * @param overlayRows the maximum number of rows that may wait on the heap to be merged in key
 *     order. 0 merges every row with its commit, which suits a store that handles random writes
 *     well
 * @param overlayBytes the same limit in bytes
 * @param transactionRows the maximum number of changes in one store transaction
 * @param transactionBytes the same limit in bytes
 * @param transactionNs the target duration of a store transaction; the writer adapts the
 *     transaction size to meet it
 * @param lingerNs how long the writer waits for more commits before it writes the first one
 * @param heapCacheBytes the nominal size of the heap caches; see {@link #CACHE_BYTES}. If that
 *     option is not set, the metadata cache may grow to this size, provided that all caches
 *     together stay within 1/32 of the heap
 * @param slabBytes the size of each buffer that holds unmerged rows
 * @param partKeys the minimum number of keys in each of the parts into which the key space is
 *     divided for counting
 */
public record OrderedProfile(
    int overlayRows,
    long overlayBytes,
    int transactionRows,
    long transactionBytes,
    long transactionNs,
    long lingerNs,
    long heapCacheBytes,
    int slabBytes,
    int partKeys) {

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

  /**
   * Creates a profile from explicit values.
   *
   * @deprecated Use {@link #lazy} or {@link #eager}. The components depend on the engine's
   *     internals, and only those two methods choose suitable values for each release.
   */
  @Deprecated(since = "0.2.0")
  public OrderedProfile {}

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
}

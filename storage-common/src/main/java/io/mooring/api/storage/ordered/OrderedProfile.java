package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineOption;

/**
 * Tuning of the engine for one kind of byte store. Take one from {@link #lazy} or {@link #eager}.
 *
 * @param overlayRows number of newest rows that may wait on the heap until they are merged in key
 *     order; 0 for a store that handles random writes well, where every row is merged with its
 *     commit
 * @param overlayBytes the same limit in bytes
 * @param transactionRows largest number of changes in one store transaction
 * @param transactionBytes the same limit in bytes
 * @param transactionNs target duration of a store transaction; the writer adapts its size to it
 * @param lingerNs how long a single commit waits for further commits before it is written
 * @param heapCacheBytes nominal size of the caches on the heap; see {@link #CACHE_BYTES}. Without
 *     that option, the cache of metadata may grow to this size if all caches stay within 1/32 of
 *     the heap
 * @param slabBytes size of the buffers that hold rows which are not merged yet
 * @param partKeys smallest number of keys in a part of the key space whose keys are counted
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
   * Overlay of a {@link #lazy} store when the heap is large enough. A larger overlay makes merging
   * cheaper, because more changes fall on the same page: with P pages in {@code latest} and K
   * changes in one pass over all keys (about twice the rows of the overlay), a change writes P/K x
   * (1 - e^(-K/P)) pages.
   */
  public static final long LAZY_OVERLAY_BYTES = 64L << 20;

  private static final long MIB = 1 << 20;

  /**
   * The option {@code cache-bytes}, for a provider that lets users set {@link #heapCacheBytes}. The
   * caches fill half of it: a quarter for rows, and an eighth each for the filter of keys and for
   * the metadata of written keys.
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

  /** Counting two half parts, at the ends of a range, takes about 0.2 ms. */
  private static final int PART_KEYS = 512;

  /**
   * Sets every component.
   *
   * @deprecated Use {@link #lazy} or {@link #eager}. The components follow the engine's internals,
   *     and only those two methods choose values that suit each release.
   */
  @Deprecated(since = "0.2.0")
  public OrderedProfile {}

  /**
   * For a store that writes neighbouring keys more cheaply than scattered ones, as LMDB and RocksDB
   * do: changes are merged later, in key order.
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
   * For a store that handles scattered writes well, or to save the memory of the overlay: changes
   * are merged with their commit.
   */
  public static OrderedProfile eager(long heapCacheBytes) {
    return new OrderedProfile(
        0, 0, 5_000, 8L << 20, 50_000_000, 20_000_000, heapCacheBytes, SLAB_BYTES, PART_KEYS);
  }
}

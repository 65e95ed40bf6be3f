package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;

/**
 * Divides the memory that a member reserves for caching among the engine's three heap caches.
 *
 * @param rowBytes the size limit of the {@link RowCache}
 * @param filterBytes the size limit of the {@link KeyFilter}
 * @param metadataBytes the size limit of the {@link MetadataCache}
 */
record CacheSizes(long rowBytes, long filterBytes, long metadataBytes) {

  /**
   * By default, the caches may use the larger of 1/32 of the heap and half of their nominal size.
   * If the {@code cache-bytes} option is set, they get half of the nominal size regardless of the
   * heap.
   */
  private static final int HEAP_DIVISOR = 32;

  static CacheSizes of(EngineConfig config, OrderedProfile profile) {
    long nominal = profile.heapCacheBytes();
    long total = nominal / 2;
    if (config.option(OrderedProfile.CACHE_BYTES).isEmpty()) {
      total = Math.max(total, config.heapBytes() / HEAP_DIVISOR);
    }
    long rows = nominal / 4;
    long filter = Math.min(nominal / 4, (total - rows) / 2);
    return new CacheSizes(rows, filter, Math.min(nominal, total - rows - filter));
  }
}

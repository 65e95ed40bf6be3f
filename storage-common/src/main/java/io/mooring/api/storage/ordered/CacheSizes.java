package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;

/**
 * How the engine's three caches on the heap divide the memory that a member sets aside for them.
 *
 * @param rowBytes limit of the {@link RowCache}
 * @param filterBytes limit of the {@link KeyFilter}
 * @param metadataBytes limit of the {@link MetadataCache}
 */
record CacheSizes(long rowBytes, long filterBytes, long metadataBytes) {

  /** A member sets aside this part of its heap, or half of the option {@code cache-bytes}. */
  private static final int HEAP_PART = 32;

  static CacheSizes of(EngineConfig config, OrderedProfile profile) {
    long nominal = profile.heapCacheBytes();
    long total = nominal / 2;
    if (config.option(OrderedProfile.CACHE_BYTES).isEmpty()) {
      total = Math.max(total, config.heapBytes() / HEAP_PART);
    }
    long rows = nominal / 4;
    long filter = Math.min(nominal / 4, (total - rows) / 2);
    return new CacheSizes(rows, filter, Math.min(nominal, total - rows - filter));
  }
}

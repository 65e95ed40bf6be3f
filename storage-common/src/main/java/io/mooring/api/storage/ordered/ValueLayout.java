package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;

/**
 * Determines where an {@link OrderedEngine} stores the newest value of a key.
 *
 * <p>An <em>inline</em> value is stored both with its key and in the history, so a range read scans
 * the store sequentially. A <em>separate</em> value is stored only in the history. The keys then
 * fit in fewer pages, which makes random writes cheap, but reading a value takes a second lookup.
 *
 * <p>A layout affects only new writes, so a store may contain both kinds of values. Separate values
 * require a store that <em>prunes</em> its history; see {@link Compactor}. With many keys or a long
 * history, pruning is much cheaper for inline values too. A pruning store uses format 3, which
 * releases that predate this class cannot open.
 */
public final class ValueLayout {

  /** The {@code value-layout} option, which {@link #of(EngineConfig)} reads. */
  public static final EngineOption<String> OPTION =
      EngineOption.oneOf(
          "value-layout",
          "how values are stored: inline (faster lists), separate (faster writes) or auto (default:"
              + " auto, which switches to separate at 200,000 keys)",
          "auto",
          "inline",
          "separate");

  /** The layout that stores all values inline. */
  public static final ValueLayout INLINE = separateFrom(Long.MAX_VALUE, 0);

  /**
   * In a smaller store, each merge pass already writes many changes per page, so separate values
   * would gain little.
   */
  private static final long AUTO_SEPARATE_MIN_KEYS = 200_000;

  /**
   * In a smaller store, the versions that truncation copies fit in a few pages, so pruning would
   * gain little.
   */
  private static final long AUTO_PRUNING_MIN_KEYS = 20_000;

  /**
   * Truncation scans all retained history, so {@code auto} switches to pruning once a store reaches
   * this size.
   */
  static final long AUTO_PRUNING_BYTES = 32 << 20;

  /** The default of {@link #largePayloadBytes}. */
  private static final int LARGE_PAYLOAD_BYTES = 2 << 10;

  /** Separating a smaller payload saves too little to justify the second lookup. */
  private static final int MIN_SEPARATE_PAYLOAD_BYTES = 96;

  private final long pruningKeys;
  private final long pruningBytes;
  private final long minKeys;
  private final int minPayloadBytes;

  /**
   * Payloads of at least this size are separated even in a store with fewer than {@link #minKeys}
   * keys, because a pruned history already keeps live versions.
   */
  private final int largePayloadBytes;

  ValueLayout(long pruningKeys, long minKeys, int minPayloadBytes) {
    this(pruningKeys, Long.MAX_VALUE, minKeys, minPayloadBytes, LARGE_PAYLOAD_BYTES);
  }

  private ValueLayout(
      long pruningKeys,
      long pruningBytes,
      long minKeys,
      int minPayloadBytes,
      int largePayloadBytes) {
    this.largePayloadBytes = largePayloadBytes;
    this.pruningKeys = pruningKeys;
    this.pruningBytes = pruningBytes;
    this.minKeys = minKeys;
    this.minPayloadBytes = minPayloadBytes;
  }

  /**
   * Returns a layout that separates values while the store has many keys.
   *
   * @param minKeys the key count from which values are separated. Unless this is 0, a store that
   *     already has this many keys when it is opened and has never separated values stays inline,
   *     so that an upgrade alone does not change its format
   * @param minPayloadBytes payloads smaller than this stay inline
   */
  public static ValueLayout separateFrom(long minKeys, int minPayloadBytes) {
    return new ValueLayout(minKeys, minKeys, minPayloadBytes);
  }

  /** Returns the layout that the user selected with {@link #OPTION}, or the default layout. */
  public static ValueLayout of(EngineConfig config) {
    return of(config, LARGE_PAYLOAD_BYTES);
  }

  /**
   * Like {@link #of(EngineConfig)}, for a store with atypical storage costs.
   *
   * @param largePayloadBytes the payload size from which {@code auto} separates values as soon as
   *     the store has 20,000 keys; 2 KiB by default. A lower value saves disk space in an
   *     uncompressed store, but slows down its range reads
   */
  public static ValueLayout of(EngineConfig config, int largePayloadBytes) {
    return switch (config.option(OPTION).orElse("auto")) {
      case "inline" -> INLINE;
      case "separate" -> separateFrom(0, MIN_SEPARATE_PAYLOAD_BYTES);
      default ->
          new ValueLayout(
              AUTO_PRUNING_MIN_KEYS,
              AUTO_PRUNING_BYTES,
              AUTO_SEPARATE_MIN_KEYS,
              MIN_SEPARATE_PAYLOAD_BYTES,
              largePayloadBytes);
    };
  }

  /**
   * Returns the effective layout for a store that is being opened. Only growth may change the
   * store's format, so any key count threshold that the store already exceeds is ignored.
   */
  ValueLayout forStore(StoreMeta opened) {
    if (minKeys == 0 || opened.pruning || opened.keyCount < pruningKeys) {
      return this;
    }
    long keys = opened.keyCount >= minKeys ? Long.MAX_VALUE : minKeys;
    return new ValueLayout(keys, pruningBytes, keys, minPayloadBytes, largePayloadBytes);
  }

  /**
   * Returns whether a store should start pruning its history.
   *
   * @param newBytes the bytes written since the store was opened
   */
  boolean shouldPrune(StoreMeta meta, long newBytes) {
    long storedBytes = meta.writtenBytes - meta.reclaimedBytes;
    return meta.keyCount >= pruningKeys || Math.min(storedBytes, newBytes) >= pruningBytes;
  }

  boolean shouldSeparate(StoreMeta meta, Row row) {
    return meta.pruning && row.payloadLength >= separatePayloadBytes(meta.keyCount);
  }

  private int separatePayloadBytes(long keyCount) {
    if (keyCount >= minKeys) {
      return minPayloadBytes;
    }
    if (keyCount >= pruningKeys) {
      return largePayloadBytes;
    }
    return pruningBytes == Long.MAX_VALUE
        ? Integer.MAX_VALUE
        : Math.max(largePayloadBytes, LARGE_PAYLOAD_BYTES);
  }
}

package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;

/**
 * Where an {@link OrderedEngine} keeps the newest value of a key.
 *
 * <p>An <em>inline</em> value is stored with its key, and in the history too, so a list reads the
 * store in order. A <em>separate</em> value is stored in the history alone. The keys then fit into
 * few pages, which makes scattered writes cheap, and reading a value takes a second lookup.
 *
 * <p>A layout applies to what is written; a store may have values of both kinds. Separate values
 * need a store that <em>prunes</em> its history; see {@link Compactor}. With many keys or a long
 * history that is also far cheaper for inline values. Such a store has format 3, which releases
 * without this class refuse to open.
 */
public final class ValueLayout {

  /** The option {@code value-layout}, which {@link #of(EngineConfig)} reads. */
  public static final EngineOption<String> OPTION =
      EngineOption.oneOf(
          "value-layout",
          "how values are stored: inline (faster lists), separate (faster writes) or auto (default:"
              + " auto, which switches to separate at 200,000 keys)",
          "auto",
          "inline",
          "separate");

  /** All values are inline. */
  public static final ValueLayout INLINE = separateFrom(Long.MAX_VALUE, 0);

  /** With fewer keys a pass of the merge brings many changes to each page in any case. */
  private static final long AUTO_KEYS = 200_000;

  /** With fewer keys, the versions that truncation copies fit into a few pages. */
  private static final long AUTO_PRUNING_KEYS = 20_000;

  /** Truncation walks all history that stays, so {@code auto} prunes a store of this size. */
  static final long AUTO_PRUNING_BYTES = 32 << 20;

  /** The default of {@link #largePayloadBytes}. */
  private static final int LARGE_PAYLOAD_BYTES = 2 << 10;

  /** A smaller payload saves too little to be worth the second lookup. */
  private static final int SEPARATE_PAYLOAD_BYTES = 96;

  private final long pruningKeys;
  private final long pruningBytes;
  private final long minKeys;
  private final int minPayloadBytes;

  /** A pruned history keeps live versions, so a payload of this size is not stored again. */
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
   * Returns a layout that separates values while a store has many keys.
   *
   * @param minKeys unless this is 0, a store that is opened with so many keys and has never
   *     separated values stays inline, so that an upgrade alone does not change its format
   * @param minPayloadBytes smaller payloads are inline
   */
  public static ValueLayout separateFrom(long minKeys, int minPayloadBytes) {
    return new ValueLayout(minKeys, minKeys, minPayloadBytes);
  }

  /** Returns the layout that the user has chosen by {@link #OPTION}, or its default. */
  public static ValueLayout of(EngineConfig config) {
    return of(config, LARGE_PAYLOAD_BYTES);
  }

  /**
   * Like {@link #of(EngineConfig)}, for a store whose costs differ from the usual ones.
   *
   * @param largePayloadBytes {@code auto} separates payloads of this size already from 20,000 keys
   *     on; 2 KiB by default. Less saves disk in a store without compression, and slows its lists
   */
  public static ValueLayout of(EngineConfig config, int largePayloadBytes) {
    return switch (config.option(OPTION).orElse("auto")) {
      case "inline" -> INLINE;
      case "separate" -> separateFrom(0, SEPARATE_PAYLOAD_BYTES);
      default ->
          new ValueLayout(
              AUTO_PRUNING_KEYS,
              AUTO_PRUNING_BYTES,
              AUTO_KEYS,
              SEPARATE_PAYLOAD_BYTES,
              largePayloadBytes);
    };
  }

  /** The layout in force for a store that is being opened. Only growth may change its format. */
  ValueLayout forStore(StoreMeta opened) {
    if (minKeys == 0 || opened.pruning || opened.keyCount < pruningKeys) {
      return this;
    }
    long keys = opened.keyCount >= minKeys ? Long.MAX_VALUE : minKeys;
    return new ValueLayout(keys, pruningBytes, keys, minPayloadBytes, largePayloadBytes);
  }

  /**
   * Whether a store should begin to prune its history.
   *
   * @param newBytes what was written to it since it was opened
   */
  boolean prunes(StoreMeta meta, long newBytes) {
    long storedBytes = meta.writtenBytes - meta.reclaimedBytes;
    return meta.keyCount >= pruningKeys || Math.min(storedBytes, newBytes) >= pruningBytes;
  }

  boolean separates(StoreMeta meta, Row row) {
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

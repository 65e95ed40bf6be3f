package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;

/**
 * Where an {@link OrderedEngine} keeps the newest value of a key.
 *
 * <p>An <em>inline</em> value is stored with its key, and until compaction in the history too, so a
 * list reads the store in order. A <em>separate</em> value is stored in the history alone. The keys
 * then fit into few pages, which makes scattered writes cheap, and reading a value takes a second
 * lookup.
 *
 * <p>A layout applies to what is written; a store may have values of both kinds. One that has begun
 * to separate values has format 3, which releases without this class refuse to open.
 */
public final class ValueLayout {

  /** The option {@code value-layout}, which {@link #of} reads. */
  public static final EngineOption<String> OPTION =
      EngineOption.oneOf(
          "value-layout",
          "inline for fast lists, separate for fast writes, or auto (default:"
              + " auto, which separates once a store grows to 200,000 keys)",
          "auto",
          "inline",
          "separate");

  /** All values are inline. */
  public static final ValueLayout INLINE = new ValueLayout(Long.MAX_VALUE, 0);

  /** With fewer keys a pass of the merge brings many changes to each page in any case. */
  private static final long AUTO_KEYS = 200_000;

  /** A smaller payload saves too little to be worth the second lookup. */
  private static final int SEPARATE_PAYLOAD_BYTES = 96;

  private final long minKeys;
  private final int minPayloadBytes;

  private ValueLayout(long minKeys, int minPayloadBytes) {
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
    return new ValueLayout(minKeys, minPayloadBytes);
  }

  /** Returns the layout that the user has chosen by {@link #OPTION}, or its default. */
  public static ValueLayout of(EngineConfig config) {
    return switch (config.option(OPTION).orElse("auto")) {
      case "inline" -> INLINE;
      case "separate" -> separateFrom(0, SEPARATE_PAYLOAD_BYTES);
      default -> separateFrom(AUTO_KEYS, SEPARATE_PAYLOAD_BYTES);
    };
  }

  /** The layout in force for a store that is being opened. */
  ValueLayout forStore(StoreMeta opened) {
    return minKeys > 0 && appliesTo(opened) && !opened.separating ? INLINE : this;
  }

  boolean appliesTo(StoreMeta meta) {
    return meta.keyCount >= minKeys;
  }

  boolean separates(StoreMeta meta, Row row) {
    return meta.separating && appliesTo(meta) && row.payloadLength >= minPayloadBytes;
  }
}

package io.mooring.api.storage.ordered;

import java.util.function.LongSupplier;

/**
 * Detects a cold store by timing the single-key reads that reach it.
 *
 * <p>A slow read raises a score by 7 and a fast read lowers it by 1, so the score grows only while
 * more than one read in eight is slow. Each time the score reaches its limit, it is reset to 0 and
 * the store counts as cold for {@link #COLD_PERIOD_NS}.
 *
 * <p>May be used on any thread. A warm store's score stays at 0, so its reads write no shared state
 * here. Concurrent updates may be lost, which only shifts the moment of detection.
 *
 * <p>While the store is cold, additional threads serve gets ({@code RangeReader}), read ahead of
 * the apply thread ({@code Prefetcher}), and warm the caches ({@code OrderedStore.preload}).
 */
final class ColdDetector {

  /** A read takes from a few to 30 microseconds from memory, and about 100 from a fast disk. */
  private static final long SLOW_READ_NS = 70_000;

  /** Extra time allowed per value byte, because a large value is slow to copy even from memory. */
  private static final long NS_PER_VALUE_BYTE = 2;

  private static final int SLOW_READ_SCORE = 7;

  /**
   * Number of consecutive slow reads that mark the store as cold. A pause causes only one slow read
   * per thread.
   */
  static final int SLOW_READS_UNTIL_COLD = 128;

  static final long COLD_PERIOD_NS = 1_000_000_000;

  private final LongSupplier clock;
  private final Runnable onCold;
  private volatile int score;

  /** 0 while the store is warm. */
  private volatile long coldUntilNs;

  ColdDetector(LongSupplier clock, Runnable onCold) {
    this.clock = clock;
    this.onCold = onCold;
  }

  long nowNs() {
    return clock.getAsLong();
  }

  /** Records a read that has just completed. */
  void record(long beganNs, int valueBytes) {
    long nowNs = nowNs();
    int before = score;
    if (nowNs - beganNs <= SLOW_READ_NS + NS_PER_VALUE_BYTE * valueBytes) {
      if (before > 0) {
        score = before - 1;
      }
    } else if (before < (SLOW_READS_UNTIL_COLD - 1) * SLOW_READ_SCORE) {
      score = before + SLOW_READ_SCORE;
    } else {
      score = 0;
      coldUntilNs = nowNs + COLD_PERIOD_NS;
      onCold.run();
    }
  }

  boolean isCold() {
    long untilNs = coldUntilNs;
    if (untilNs != 0 && nowNs() - untilNs >= 0) {
      coldUntilNs = 0;
      return false;
    }
    return untilNs != 0;
  }
}

package io.mooring.api.storage.ordered;

import java.util.function.LongSupplier;

/**
 * Tells whether the store is cold, from the durations of the reads of single keys that reach it.
 *
 * <p>A slow read raises a score by 7 and a fast one lowers it by 1, so the score grows only while
 * more than one read in eight is slow. Each time that it reaches its limit, it restarts at 0 and
 * the store is cold for {@link #COLD_NS}.
 *
 * <p>Any thread. The score of a warm store is 0, so its reads write nothing here. Concurrent
 * updates may be lost, which only moves a verdict.
 */
final class ColdDetector {

  /** A key from memory takes a few to 30 microseconds, one from a fast disk about 100. */
  private static final long SLOW_READ_NS = 70_000;

  /** A large value is slow to copy even from memory. */
  private static final long NS_PER_VALUE_BYTE = 2;

  private static final int SLOW_READ_SCORE = 7;

  /** Slow reads in a row that make the store cold. A pause causes only one for each thread. */
  static final int SLOW_READS = 128;

  static final long COLD_NS = 1_000_000_000;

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

  /** Records a read that has just ended. */
  void record(long beganNs, int valueBytes) {
    long nowNs = nowNs();
    int before = score;
    if (nowNs - beganNs <= SLOW_READ_NS + NS_PER_VALUE_BYTE * valueBytes) {
      if (before > 0) {
        score = before - 1;
      }
    } else if (before < (SLOW_READS - 1) * SLOW_READ_SCORE) {
      score = before + SLOW_READ_SCORE;
    } else {
      score = 0;
      coldUntilNs = nowNs + COLD_NS;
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

package io.mooring.base;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts values in buckets, for metrics. Adding a value costs a few comparisons and two increments
 * without contention, and allocates nothing. The owner chooses the unit, usually nanoseconds. Any
 * thread.
 */
public final class Histogram {

  private final long[] upperBounds;
  private final LongAdder[] counts;
  private final LongAdder sum = new LongAdder();

  private Histogram(long[] upperBounds) {
    this.upperBounds = upperBounds;
    counts = new LongAdder[upperBounds.length + 1];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = new LongAdder();
      Check.that(
          i == 0 || i == upperBounds.length || upperBounds[i] > upperBounds[i - 1],
          "the bounds of a histogram must ascend");
    }
  }

  /** Creates buckets with these inclusive upper bounds, and one for all larger values. */
  public static Histogram of(long... upperBounds) {
    return new Histogram(upperBounds.clone());
  }

  /** Creates buckets whose upper bounds double, starting with the given one. */
  public static Histogram doubling(long first, int bounds) {
    long[] upperBounds = new long[bounds];
    for (int i = 0; i < bounds; i++) {
      upperBounds[i] = first << i;
    }
    return new Histogram(upperBounds);
  }

  /** Adds a value. */
  public void record(long value) {
    int bucket = 0;
    while (bucket < upperBounds.length && value > upperBounds[bucket]) {
      bucket++;
    }
    counts[bucket].increment();
    sum.add(value);
  }

  /** Returns the inclusive upper bounds of all buckets but the last, which has none. */
  public long[] upperBounds() {
    return upperBounds.clone();
  }

  /** Returns the number of values in each bucket; the last one has no upper bound. */
  public long[] counts() {
    long[] now = new long[counts.length];
    for (int i = 0; i < now.length; i++) {
      now[i] = counts[i].sum();
    }
    return now;
  }

  /** Returns the sum of all values. */
  public long sum() {
    return sum.sum();
  }

  /** Returns the number of values. */
  public long count() {
    long all = 0;
    for (LongAdder count : counts) {
      all += count.sum();
    }
    return all;
  }
}

package io.mooring.base;

import java.util.concurrent.atomic.LongAdder;

/**
 * A bucketed histogram for metrics. Recording a value takes a few comparisons and two uncontended
 * increments, and does not allocate. The owner chooses the unit, usually nanoseconds. Thread-safe.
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

  /** Creates a histogram with these inclusive upper bounds, plus an overflow bucket. */
  public static Histogram of(long... upperBounds) {
    return new Histogram(upperBounds.clone());
  }

  /** Creates a histogram whose upper bounds start at {@code first} and double each time. */
  public static Histogram doubling(long first, int bucketCount) {
    long[] upperBounds = new long[bucketCount];
    for (int i = 0; i < bucketCount; i++) {
      upperBounds[i] = first << i;
    }
    return new Histogram(upperBounds);
  }

  public void record(long value) {
    int bucket = 0;
    while (bucket < upperBounds.length && value > upperBounds[bucket]) {
      bucket++;
    }
    counts[bucket].increment();
    sum.add(value);
  }

  /** Returns the inclusive upper bound of each bucket except the overflow bucket. */
  public long[] upperBounds() {
    return upperBounds.clone();
  }

  /** Returns the number of values in each bucket, with the overflow bucket last. */
  public long[] counts() {
    long[] snapshot = new long[counts.length];
    for (int i = 0; i < snapshot.length; i++) {
      snapshot[i] = counts[i].sum();
    }
    return snapshot;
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

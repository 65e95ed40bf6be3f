package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/** A latency histogram for each target, over all rounds. */
public final class Latencies {

  /**
   * The upper bounds of the buckets: 1, 2, 5, 10, 20 and so on, to beyond the longest recorded
   * latency.
   */
  private static final long[] BOUNDS_US =
      LongStream.iterate(1, decade -> decade <= 100_000_000, decade -> 10 * decade)
          .flatMap(decade -> LongStream.of(decade, 2 * decade, 5 * decade))
          .toArray();

  final String subject;
  final Map<String, long[]> counts = new LinkedHashMap<>();

  /**
   * Creates an empty histogram.
   *
   * @param subject what is timed, such as {@code Requests at the fixed rate}
   */
  public Latencies(String subject) {
    this.subject = subject;
  }

  /** Adds the samples of a round, in microseconds. */
  public void add(String target, Histogram round) {
    for (HistogramIterationValue sample : round.recordedValues()) {
      long us = round.lowestEquivalentValue(sample.getValueIteratedTo());
      int found = Arrays.binarySearch(BOUNDS_US, us);
      int bucket = found >= 0 ? found : -found - 1;
      counts.computeIfAbsent(target, name -> new long[BOUNDS_US.length])[bucket] +=
          sample.getCountAtValueIteratedTo();
    }
  }

  Latencies copy() {
    Latencies copy = new Latencies(subject);
    counts.forEach((target, buckets) -> copy.counts.put(target, buckets.clone()));
    return copy;
  }

  boolean isEmpty() {
    return counts.isEmpty();
  }

  /** Returns the sample count of each target. */
  Metric samples() {
    Metric samples = new Metric("Latency samples", "all rounds", Unit.COUNT, true);
    counts.forEach((target, buckets) -> samples.add(target, (double) LongStream.of(buckets).sum()));
    return samples;
  }

  /** Returns the inclusive upper bounds of the {@link #buckets}. */
  List<Long> boundsUs() {
    return usedBucketRange().mapToObj(bucket -> BOUNDS_US[bucket]).toList();
  }

  /** Returns the counts, from the first non-empty bucket to the last. */
  List<Metric> buckets() {
    List<Metric> all = new ArrayList<>();
    for (int bucket : usedBucketRange().toArray()) {
      String title = "up to " + Unit.MICROSECONDS.format((double) BOUNDS_US[bucket]);
      Metric metric = Metric.count(title, "");
      counts.forEach((target, buckets) -> metric.add(target, (double) buckets[bucket]));
      all.add(metric);
    }
    return all;
  }

  private IntStream usedBucketRange() {
    int[] used =
        IntStream.range(0, BOUNDS_US.length)
            .filter(bucket -> counts.values().stream().anyMatch(buckets -> buckets[bucket] > 0))
            .toArray();
    return used.length == 0
        ? IntStream.empty()
        : IntStream.rangeClosed(used[0], used[used.length - 1]);
  }
}

package io.mooring.bench.load;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Records one phase's failures and per-operation latencies. Each event loop has its own recorder,
 * and they are merged at the end.
 */
public final class Recorder {

  private static final long MAX_LATENCY_US = TimeUnit.MINUTES.toMicros(2);
  private static final int SIGNIFICANT_DIGITS = 3;
  private static final int MAX_REASONS = 10;

  private final List<Histogram> latencies = new ArrayList<>();
  private final Map<String, Long> failures = new TreeMap<>();
  private final long endNs;
  private long succeeded;
  private long unsent;

  Recorder(int operations, long endNs) {
    for (int i = 0; i < operations; i++) {
      latencies.add(newHistogram());
    }
    this.endNs = endNs;
  }

  /** Creates a histogram for latencies in microseconds. */
  static Histogram newHistogram() {
    return new Histogram(1, MAX_LATENCY_US, SIGNIFICANT_DIGITS);
  }

  /** Records one latency, capped at two minutes. */
  static void record(Histogram latencies, long intendedNs, long nowNs) {
    latencies.recordValue(Math.clamp((nowNs - intendedNs) / 1_000, 1, MAX_LATENCY_US));
  }

  void recordSuccess(int operation, long intendedNs, long nowNs) {
    record(latencies.get(operation), intendedNs, nowNs);
    if (nowNs < endNs) {
      succeeded++;
    }
  }

  void recordFailure(String reason) {
    String key = failures.size() < MAX_REASONS || failures.containsKey(reason) ? reason : "other";
    failures.merge(key, 1L, Long::sum);
  }

  /**
   * Records a request that was due, but was never sent because no client became free before the
   * phase ended.
   */
  void recordUnsent(int operation, long intendedNs, long nowNs) {
    unsent++;
    record(latencies.get(operation), intendedNs, nowNs);
  }

  void add(Recorder other) {
    for (int i = 0; i < latencies.size(); i++) {
      latencies.get(i).add(other.latencies.get(i));
    }
    other.failures.forEach((reason, count) -> failures.merge(reason, count, Long::sum));
    succeeded += other.succeeded;
    unsent += other.unsent;
  }

  /** Returns the number of operations that succeeded before the phase ended. */
  public long succeededCalls() {
    return succeeded;
  }

  /** Returns the number of fixed-rate requests that were due but never sent. */
  public long unsentCalls() {
    return unsent;
  }

  /** Returns the latencies of one operation in microseconds. */
  public Histogram latencies(int operation) {
    return latencies.get(operation);
  }

  /** Returns the combined latencies of all operations, in microseconds. */
  public Histogram allLatencies() {
    Histogram all = newHistogram();
    latencies.forEach(all::add);
    return all;
  }

  /** Returns the number of failures for each reason. */
  public Map<String, Long> failures() {
    return Map.copyOf(failures);
  }
}

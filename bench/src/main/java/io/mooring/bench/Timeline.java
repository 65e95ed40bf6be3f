package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.report.Unit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Records a phase's cumulative count of successful operations over time, so that the rate can be
 * computed for any interval.
 */
final class Timeline implements ClientPool.PhaseListener {
  private final TreeMap<Double, Long> counts = new TreeMap<>(Map.of(0.0, 0L));
  private final ProgressDisplay progress;

  Timeline(ProgressDisplay progress) {
    this.progress = progress;
  }

  @Override
  public boolean mayStop(double elapsedSeconds, long succeeded) {
    counts.put(elapsedSeconds, succeeded);
    progress.showStatus(
        Unit.PER_SECOND.format(rate(Math.max(0, elapsedSeconds - 1), elapsedSeconds)));
    return false;
  }

  /**
   * Returns the operations per second between two times, given in seconds since the phase started.
   */
  double rate(double from, double to) {
    double end = Math.min(to, counts.lastKey());
    return end <= from ? 0 : (countAt(end) - countAt(from)) / (end - from);
  }

  /** Returns the rate in each {@link TargetWarmUp#STEP_MS} step of the first {@code seconds}. */
  List<Double> curve(int seconds) {
    double step = TargetWarmUp.STEP_MS / 1_000.0;
    return IntStream.range(0, (int) (seconds / step))
        .mapToObj(i -> rate(i * step, (i + 1) * step))
        .toList();
  }

  private double countAt(double time) {
    Map.Entry<Double, Long> before = counts.floorEntry(time);
    Map.Entry<Double, Long> after = counts.higherEntry(time);
    if (after == null) {
      return before.getValue();
    }
    double share = (time - before.getKey()) / (after.getKey() - before.getKey());
    return before.getValue() + share * (after.getValue() - before.getValue());
  }
}

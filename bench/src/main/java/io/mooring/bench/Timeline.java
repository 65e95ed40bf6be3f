package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.report.Unit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Records how many operations of a phase have succeeded by when, for the rate in any part of it.
 */
final class Timeline implements Load.Progress {
  private final TreeMap<Double, Long> counts = new TreeMap<>(Map.of(0.0, 0L));
  private final Progress progress;

  Timeline(Progress progress) {
    this.progress = progress;
  }

  @Override
  public boolean mayStop(double elapsedSeconds, long succeeded) {
    counts.put(elapsedSeconds, succeeded);
    progress.now(Unit.PER_SECOND.format(rate(Math.max(0, elapsedSeconds - 1), elapsedSeconds)));
    return false;
  }

  /** Returns operations a second between two times, in seconds since the start of the phase. */
  double rate(double from, double to) {
    double end = Math.min(to, counts.lastKey());
    return end <= from ? 0 : (countAt(end) - countAt(from)) / (end - from);
  }

  /** Returns the rates of the first seconds, in steps of {@link WarmUp#STEP_MS}. */
  List<Double> curve(int seconds) {
    double step = WarmUp.STEP_MS / 1_000.0;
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

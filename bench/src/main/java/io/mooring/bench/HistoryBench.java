package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.ALL_ENGINES;

import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares peak throughput under size-based and age-based compaction. */
@Command(
    name = "history",
    header = "Peak throughput under size-based and age-based compaction",
    description =
        "Replaces instances as fast as possible, with the same cluster and clients as soak: once"
            + " with a small quota, and once with a large quota and a short retention period.")
final class HistoryBench extends RegistryPreset {

  private static final String BY_SPACE = "by space";
  private static final String BY_AGE = "by age";
  private static final int RETENTION_SECONDS = 10;

  @Option(
      names = "--seconds",
      description = "Duration of the warm-up, and of the measurement [60s]")
  private double seconds = 60;

  private final Metric replaced = metrics.rate("Instances replaced", "delete, lease grant and put");

  private int round;

  HistoryBench(WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS_OF_ONE_ENGINE, 10_000);
    uses(rounds);
    loadsKeys = true;
  }

  @Override
  void measure(Turn turn) throws IOException {
    List<String> bySpaceFlags = List.of("--quota-backend-bytes=" + shape().smallQuotaBytes());
    List<String> byAgeFlags =
        List.of(
            "--auto-compaction-by-space=false",
            "--auto-compaction-retention=" + RETENTION_SECONDS + "s");
    if (round++ % 2 == 0) {
      measure(turn, BY_SPACE, bySpaceFlags);
      measure(turn, BY_AGE, byAgeFlags);
    } else {
      measure(turn, BY_AGE, byAgeFlags);
      measure(turn, BY_SPACE, bySpaceFlags);
    }
  }

  private void measure(Turn turn, String name, List<String> flags) throws IOException {
    progress.showStatus(name);
    try (RegistryScenario scenario =
        RegistryScenario.startProduction(this, turn.target, ALL_ENGINES, flags)) {
      scenario.addToReportAs(name);
      replaced.add(name, scenario.measurePeakRate(seconds));
      scenario.verify(name);
    }
  }

  @Override
  RegistryShape shape() {
    return RegistryShape.productionOnHosts(instances);
  }

  @Override
  String describe() {
    return RegistryScenario.describeProduction(shape())
        + Text.format(
            " Each member uses a different engine. Instances are replaced at full speed for %s"
                + " s, after a warm-up of the same length. \"By space\" compacts to stay within"
                + " a quota of %s; \"by age\" retains %d s of history.",
            Text.decimal(seconds),
            Unit.BYTES.format((double) shape().smallQuotaBytes()),
            RETENTION_SECONDS);
  }

  @Override
  List<Metric> mainMetrics() {
    Metric kept =
        Metric.percent("By space, in %", "as a percentage of the rate with age-based compaction");
    if (replaced.targets().containsAll(List.of(BY_SPACE, BY_AGE))
        && replaced.roundedMedian(BY_AGE) > 0) {
      kept.add(BY_SPACE, 100 * replaced.roundedMedian(BY_SPACE) / replaced.roundedMedian(BY_AGE));
    }
    return List.of(replaced, kept);
  }
}

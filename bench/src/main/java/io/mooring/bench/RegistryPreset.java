package io.mooring.bench;

import io.mooring.bench.Sampler.Period;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.report.Unit;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Option;

/**
 * A workload that runs a {@link RegistryScenario}. Each preset chooses the shape of the fleet and
 * the request rate, and adds its results to the report's tables.
 */
abstract class RegistryPreset extends Workload {

  /** A quantity that can be computed for any sampled period. Lower is better. */
  record Figure(String title, String explanation, Unit unit, ToDoubleFunction<Period> value) {

    static Figure cpu(String title, String scope, ToDoubleFunction<Period> percent) {
      return new Figure(title, scope + ", in % of one core", Unit.PERCENT, percent);
    }

    static Figure time(String title, String explanation, ToDoubleFunction<Period> micros) {
      return new Figure(title, explanation, Unit.MICROSECONDS, micros);
    }

    /** Adds the value for a period to a table, under a title that names the period. */
    Metric addTo(MetricTable table, String fullTitle, String target, Period period) {
      return metric(table, fullTitle).add(target, value.applyAsDouble(period));
    }

    private Metric metric(MetricTable table, String fullTitle) {
      return table.getOrAdd(new Metric(fullTitle, explanation, unit, false));
    }
  }

  @Option(
      names = "--instances",
      description = "Number of instances, each with its own lease [${DEFAULT-VALUE}]")
  int instances;

  RegistryPreset(WorkloadContext context, Scope scope, int defaultInstances) {
    super(context, scope);
    instances = defaultInstances;
    latencies = new Latencies("Event delivery to the last watcher");
  }

  abstract RegistryShape shape();

  /**
   * Adds a timeline with the figure's value at each step. Only a target's first round is recorded.
   */
  final void addTimeline(String target, Figure figure, Period run) {
    Metric curve = figure.metric(timelines, figure.title);
    if (curve.values(target).isEmpty()) {
      for (int i = 0; i < run.steps().size(); i++) {
        curve.add(target, figure.value.applyAsDouble(run.slice(i, i + 1)));
      }
    }
  }
}

package io.mooring.bench;

import io.mooring.bench.Sampler.Period;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Option;

/**
 * A workload that runs a {@link RegistryScenario}. Each preset chooses the shape of the fleet, the
 * request rate and the faults, and adds its results to the report's tables.
 */
abstract class RegistryPreset extends RoundsWorkload {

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

  final MetricTable metrics = new MetricTable();
  final MetricTable details = new MetricTable();
  final MetricTable timelines = new MetricTable();
  final ResourceMeter resourceMeter;
  Latencies latencies = new Latencies("Event delivery to the last watcher");

  /** Interval between the points of the timelines. */
  int stepSeconds;

  RegistryPreset(WorkloadContext context, Scope scope, int defaultInstances) {
    super(context, scope);
    instances = defaultInstances;
    resourceMeter = new ResourceMeter("request", context.run());
  }

  abstract RegistryShape shape();

  /** Describes the workload for the report. */
  abstract String describe();

  /** Returns the main metrics, including derived ones. */
  List<Metric> mainMetrics() {
    return metrics.list();
  }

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

  @Override
  final Section report() {
    return section(describe(), mainMetrics())
        .withDetails(details.list())
        .withLatencies(latencies)
        .withCurves(new Section.Curves(Map.of(), timelines.list(), 1_000L * stepSeconds))
        .withWarnings(resourceMeter.interferenceWarnings());
  }
}

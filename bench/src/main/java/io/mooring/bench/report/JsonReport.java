package io.mooring.bench.report;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Renders the report as JSON, for tools that compare results. */
public final class JsonReport {

  private JsonReport() {}

  /** Returns the whole report, with every round. */
  public static String of(Report report) {
    return new JsonObject()
        .put("finished", report.finished())
        .put("complete", report.complete())
        .put("command", report.command())
        .put("commit", report.commit())
        .put(
            "machine",
            new JsonObject()
                .put("cores", report.machine().cores())
                .put("processor", report.machine().processor())
                .put("memoryMib", report.machine().memoryMib())
                .put("system", report.machine().system())
                .put("fileSystem", report.machine().fileSystem()))
        .put("ceilingPerSecond", Math.round(report.ceilingPerSecond()))
        .put("targets", report.targets().stream().map(JsonReport::target).toList())
        .put("sections", report.sections().stream().map(JsonReport::section).toList())
        .put("growth", new JsonArray(report.growth().stream().map(JsonReport::growth).toList()))
        .put("verdict", verdict(report.verdict()))
        .put("warnings", new JsonArray(report.warnings()))
        .encode();
  }

  private static JsonObject target(Report.TargetInfo info) {
    return JsonObject.of("name", info.name(), "version", info.version(), "command", info.command());
  }

  private static @Nullable JsonObject verdict(@Nullable Verdict verdict) {
    if (verdict == null) {
      return null;
    }
    Recommendation advice = verdict.recommendation();
    return new JsonObject()
        .put("target", advice.choice().name())
        .put("engine", advice.choice().engine())
        .put("decided", advice.decided())
        .put("reasons", advice.text())
        .put(
            "doubts",
            verdict.issues().affecting(verdict.results()).stream()
                .map(JsonReport::lowerCaseName)
                .toList())
        .put(
            "answers",
            verdict.results().stream().map(it -> criterionResult(it, verdict.issues())).toList())
        .put("scores", scores(verdict.results()))
        .put("setting", advice.configYaml());
  }

  private static JsonObject criterionResult(CriterionResult result, ReliabilityIssues issues) {
    JsonObject leads = new JsonObject();
    for (String other : result.ranking().subList(1, result.ranking().size())) {
      Ratio lead = result.leadOver(other);
      leads.put(
          other,
          JsonObject.of(
              "ratio",
              nullIfInfinite(lead.value()),
              "low",
              lead.low(),
              "high",
              nullIfInfinite(lead.high())));
    }
    return new JsonObject()
        .put("need", lowerCaseName(result.criterion()))
        .put("load", result.workload())
        .put("best", result.best())
        .put("behind", result.betterNonCandidates())
        .put("shown", result.hasWinner())
        .put("reliable", issues.isReliable(result))
        .put("leads", leads);
  }

  private static @Nullable Double nullIfInfinite(double value) {
    return Double.isInfinite(value) ? null : value;
  }

  /**
   * Builds the {@code scores} field, which exists only in the JSON. The verdict does not use it.
   */
  private static JsonObject scores(List<CriterionResult> results) {
    JsonObject scores = new JsonObject();
    results.stream()
        .collect(
            Collectors.groupingBy(CriterionResult::criterion, TreeMap::new, Collectors.toList()))
        .forEach((criterion, criterionResults) ->
            scores.put(lowerCaseName(criterion), percentOfBest(criterionResults)));
    return scores.put("all together", percentOfBest(results));
  }

  private static JsonObject percentOfBest(List<CriterionResult> results) {
    Map<String, Double> lags = new TreeMap<>(); // mean log of the winner's lead over each engine
    for (CriterionResult result : results) {
      for (String engine : result.ranking()) {
        lags.merge(engine, Math.log(result.leadOver(engine).value()) / results.size(), Double::sum);
      }
    }
    double minLag = Collections.min(lags.values());
    JsonObject percent = new JsonObject();
    lags.forEach((engine, lag) -> percent.put(engine, Math.round(100 * Math.exp(minLag - lag))));
    return percent;
  }

  private static String lowerCaseName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static JsonObject latencies(Latencies latencies) {
    Metric samples = latencies.samples();
    List<Metric> buckets = latencies.buckets();
    Function<String, List<Long>> counts =
        target -> buckets.stream().map(it -> (long) it.median(target)).toList();
    return new JsonObject()
        .put("samples", byTarget(samples, target -> (long) samples.median(target)))
        .put("upperBoundsUs", new JsonArray(latencies.boundsUs()))
        .put("counts", byTarget(samples, counts));
  }

  private static JsonObject byTarget(Metric metric, Function<String, ?> value) {
    JsonObject all = new JsonObject();
    metric.targets().forEach(target -> all.put(target, value.apply(target)));
    return all;
  }

  private static JsonObject growth(Growth growth) {
    return new JsonObject()
        .put("option", growth.option())
        .put("steps", new JsonArray(growth.steps()))
        .put("sections", growth.sections().stream().map(JsonReport::section).toList());
  }

  private static JsonObject section(Section section) {
    return new JsonObject()
        .put("name", section.name())
        .put("description", section.description())
        .put("order", section.order())
        .put("metrics", metrics(section.metrics(), "rounds"))
        .put("details", metrics(section.details(), "rounds"))
        .put("latencies", latencies(section.latencies()))
        .put("warmUp", section.curves().warmUp())
        .put("timelines", metrics(section.curves().timelines(), "steps"))
        .put("stepMs", section.curves().stepMs())
        .put("warnings", new JsonArray(section.warnings()));
  }

  private static JsonArray metrics(List<Metric> metrics, String valuesKey) {
    Function<Metric, JsonObject> json =
        metric ->
            JsonObject.of("title", metric.title, "unit", metric.unit.name())
                .put("moreIsBetter", metric.moreIsBetter)
                .put("notes", byTarget(metric, metric::note))
                .put(valuesKey, byTarget(metric, metric::values));
    return new JsonArray(metrics.stream().map(json).toList());
  }
}

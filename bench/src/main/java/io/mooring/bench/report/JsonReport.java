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

  private static JsonObject target(Report.TargetFacts facts) {
    return JsonObject.of(
        "name", facts.name(), "version", facts.version(), "command", facts.command());
  }

  private static @Nullable JsonObject verdict(@Nullable Verdict verdict) {
    if (verdict == null) {
      return null;
    }
    Advice advice = verdict.advice();
    return new JsonObject()
        .put("target", advice.choice().name())
        .put("engine", advice.choice().engine())
        .put("decided", advice.decided())
        .put("reasons", advice.text())
        .put(
            "doubts",
            verdict.doubts().against(verdict.answers()).stream().map(JsonReport::word).toList())
        .put("answers", verdict.answers().stream().map(it -> answer(it, verdict.doubts())).toList())
        .put("scores", scores(verdict.answers()))
        .put("setting", advice.setting());
  }

  private static JsonObject answer(Answer answer, Doubts doubts) {
    JsonObject leads = new JsonObject();
    for (String other : answer.ranking().subList(1, answer.ranking().size())) {
      Ratio lead = answer.leadOver(other);
      leads.put(
          other,
          JsonObject.of(
              "ratio", finite(lead.value()), "low", lead.low(), "high", finite(lead.high())));
    }
    return new JsonObject()
        .put("need", word(answer.need()))
        .put("load", answer.load())
        .put("best", answer.best())
        .put("behind", answer.behind())
        .put("shown", answer.hasWinner())
        .put("reliable", doubts.spare(answer))
        .put("leads", leads);
  }

  private static @Nullable Double finite(double value) {
    return Double.isInfinite(value) ? null : value;
  }

  /**
   * Builds the {@code scores} field, which exists only in the JSON. The verdict does not use it.
   */
  private static JsonObject scores(List<Answer> answers) {
    JsonObject scores = new JsonObject();
    answers.stream()
        .collect(Collectors.groupingBy(Answer::need, TreeMap::new, Collectors.toList()))
        .forEach((need, ofNeed) -> scores.put(word(need), percentOfBest(ofNeed)));
    return scores.put("all together", percentOfBest(answers));
  }

  private static JsonObject percentOfBest(List<Answer> answers) {
    Map<String, Double> lags = new TreeMap<>(); // mean log of the winner's lead over each engine
    for (Answer answer : answers) {
      for (String engine : answer.ranking()) {
        lags.merge(engine, Math.log(answer.leadOver(engine).value()) / answers.size(), Double::sum);
      }
    }
    double least = Collections.min(lags.values());
    JsonObject percent = new JsonObject();
    lags.forEach((engine, lag) -> percent.put(engine, Math.round(100 * Math.exp(least - lag))));
    return percent;
  }

  private static String word(Enum<?> constant) {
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
        .put("metrics", metrics(section.metrics(), "rounds"))
        .put("details", metrics(section.details(), "rounds"))
        .put("latencies", latencies(section.latencies()))
        .put("warmUp", section.curves().warmUp())
        .put("timelines", metrics(section.curves().timelines(), "steps"))
        .put("stepMs", section.curves().stepMs())
        .put("warnings", new JsonArray(section.warnings()));
  }

  private static JsonArray metrics(List<Metric> metrics, String valuesAre) {
    Function<Metric, JsonObject> json =
        metric ->
            JsonObject.of("title", metric.title, "unit", metric.unit.name())
                .put("moreIsBetter", metric.moreIsBetter)
                .put("notes", byTarget(metric, metric::note))
                .put(valuesAre, byTarget(metric, metric::values));
    return new JsonArray(metrics.stream().map(json).toList());
  }
}

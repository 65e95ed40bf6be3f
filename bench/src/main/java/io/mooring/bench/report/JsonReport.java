package io.mooring.bench.report;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The report as JSON, for programs that compare results. */
public final class JsonReport {

  private JsonReport() {}

  /** Returns the whole report, with every round. */
  public static String of(Report report) {
    JsonArray targets = new JsonArray();
    for (Report.TargetFacts target : report.targets()) {
      targets.add(
          new JsonObject()
              .put("name", target.name())
              .put("version", target.version())
              .put("command", target.command()));
    }
    return new JsonObject()
        .put("finished", report.finished())
        .put("complete", report.complete())
        .put("command", report.command())
        .put(
            "machine",
            new JsonObject()
                .put("cores", report.machine().cores())
                .put("processor", report.machine().processor())
                .put("memoryMib", report.machine().memoryMib())
                .put("system", report.machine().system())
                .put("fileSystem", report.machine().fileSystem()))
        .put("ceilingPerSecond", Math.round(report.ceilingPerSecond()))
        .put("targets", targets)
        .put("sections", sections(report.sections()))
        .put("growth", new JsonArray(report.growth().stream().map(JsonReport::growth).toList()))
        .put("verdict", verdict(report.recommendation()))
        .put("warnings", new JsonArray(report.warnings()))
        .encode();
  }

  private static @Nullable JsonObject verdict(@Nullable Recommendation verdict) {
    if (verdict == null) {
      return null;
    }
    JsonObject scores = new JsonObject();
    verdict.scores().forEach(score -> scores.put(score.title(), wholeNumbers(score)));
    return new JsonObject()
        .put("target", verdict.choice().name())
        .put("engine", verdict.choice().engine())
        .put("decided", verdict.decided())
        .put("reasons", verdict.reasons())
        .put("scores", scores)
        .put("setting", verdict.setting());
  }

  private static JsonObject latencies(Latencies latencies) {
    List<Metric> buckets = latencies.buckets();
    Function<String, List<Long>> counts =
        target -> buckets.stream().map(it -> (long) it.median(target)).toList();
    return new JsonObject()
        .put("samples", wholeNumbers(latencies.samples()))
        .put("upperBoundsUs", new JsonArray(latencies.boundsUs()))
        .put("counts", byTarget(latencies.samples(), counts));
  }

  private static JsonObject wholeNumbers(Metric metric) {
    return byTarget(metric, target -> (long) metric.median(target));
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
        .put("sections", sections(growth.sections()));
  }

  private static JsonArray sections(List<Section> sections) {
    return new JsonArray(sections.stream().map(JsonReport::section).toList());
  }

  private static JsonObject section(Section section) {
    JsonObject curves = new JsonObject();
    section.curves().warmUp().forEach((target, curve) -> curves.put(target, new JsonArray(curve)));
    return new JsonObject()
        .put("name", section.name())
        .put("description", section.description())
        .put("metrics", metrics(section.metrics(), "rounds"))
        .put("details", metrics(section.details(), "rounds"))
        .put("latencies", latencies(section.latencies()))
        .put("warmUp", curves)
        .put("timelines", metrics(section.curves().timelines(), "steps"))
        .put("stepMs", section.curves().stepMs())
        .put("warnings", new JsonArray(section.warnings()));
  }

  private static JsonArray metrics(List<Metric> metrics, String valuesAre) {
    JsonArray all = new JsonArray();
    for (Metric metric : metrics) {
      all.add(
          new JsonObject()
              .put("title", metric.title())
              .put("unit", metric.unit().name())
              .put("moreIsBetter", metric.moreIsBetter())
              .put("notes", byTarget(metric, metric::note))
              .put(valuesAre, byTarget(metric, metric::values)));
    }
    return all;
  }
}

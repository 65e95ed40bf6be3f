package io.mooring.bench.report;

import io.mooring.bench.target.HostInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Renders the report as Markdown, for documentation that is kept with the sources. */
public final class MarkdownReport {

  private final StringBuilder out = new StringBuilder();
  private final Report report;

  private MarkdownReport(Report report) {
    this.report = report;
  }

  /** Returns the whole page. */
  public static String of(Report report) {
    return new MarkdownReport(report).render();
  }

  private String render() {
    out.append("# Benchmarks\n\n");
    report.allWarnings().forEach(warning -> appendParagraph("> " + warning));
    @Nullable Verdict verdict = report.verdict();
    if (verdict != null) {
      appendParagraph("## Verdict");
      appendTable(verdict.table());
      appendParagraph(Verdict.METHOD);
      appendParagraph(
          "**" + verdict.recommendation().text() + "** " + verdict.recommendation().instructions());
      appendParagraph("```yaml\n" + verdict.recommendation().configYaml() + "```");
    }
    for (Section section : report.sections()) {
      appendParagraph("## " + Labels.of(section.name()));
      appendParagraph("**" + section.headline() + "**");
      appendParagraph(section.description());
      appendTable(report.table("", section.metrics(), MarkdownReport::withSpread));
      appendMetrics(section.details());
      if (!section.latencies().isEmpty()) {
        appendParagraph(section.latencies().subject + ", by latency:");
        List<Metric> rows = new ArrayList<>(section.latencies().buckets());
        rows.add(section.latencies().samples());
        appendMetrics(rows);
      }
    }
    for (Growth growth : report.growth()) {
      appendParagraph("## " + growth.title());
      appendParagraph(growth.description());
      for (Map.Entry<String, List<Metric>> curve : growth.curves().entrySet()) {
        appendParagraph("### " + Labels.of(curve.getKey()));
        appendMetrics(curve.getValue());
      }
    }
    appendParagraph("## Method");
    HostInfo machine = report.machine();
    appendParagraph(
        "Measured on %s, %s, with data on %s. Finished at %s."
            .formatted(
                machine.hardware(), machine.system(), machine.fileSystem(), report.finished()));
    appendParagraph(
        "Targets were measured in turn on this machine, which also ran the load generator. Figures"
            + " are medians of all rounds, with the range in parentheses where shown. The load"
            + " generator reaches "
            + Unit.PER_SECOND.format(report.ceilingPerSecond())
            + " against a no-op server.");
    out.append("- commit: ").append(report.commit()).append('\n');
    report.targets().forEach(it -> out.append("- " + it.name() + ": " + it.version() + "\n"));
    out.append("\nTo repeat this benchmark:\n\n    ").append(report.command()).append('\n');
    return out.toString();
  }

  private void appendParagraph(String text) {
    out.append(text.strip()).append("\n\n");
  }

  private void appendMetrics(List<Metric> metrics) {
    appendTable(report.table("", metrics, Metric::format));
  }

  private void appendTable(List<List<String>> rows) {
    if (rows.size() > 1) {
      List<String> lines = new ArrayList<>();
      rows.forEach(row -> lines.add("| " + String.join(" | ", row) + " |"));
      lines.add(1, "|" + "---|".repeat(rows.get(0).size()));
      appendParagraph(String.join("\n", lines));
    }
  }

  private static String withSpread(Metric metric, String target) {
    if (metric.values(target).size() < 2) {
      return metric.format(target);
    }
    return "%s (%s to %s)"
        .formatted(
            metric.format(target),
            metric.unit.format(metric.lowest(target)),
            metric.unit.format(metric.highest(target)));
  }
}

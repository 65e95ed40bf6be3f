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
    return new MarkdownReport(report).page();
  }

  private String page() {
    out.append("# Benchmarks\n\n");
    report.allWarnings().forEach(warning -> paragraph("> " + warning));
    @Nullable Verdict verdict = report.verdict();
    if (verdict != null) {
      paragraph("## Verdict");
      table(verdict.table());
      paragraph(Verdict.METHOD);
      paragraph(
          "**" + verdict.recommendation().text() + "** " + verdict.recommendation().instructions());
      paragraph("```yaml\n" + verdict.recommendation().configYaml() + "```");
    }
    for (Section section : report.sections()) {
      paragraph("## " + Labels.of(section.name()));
      paragraph("**" + section.headline() + "**");
      paragraph(section.description());
      table(report.table("", section.metrics(), MarkdownReport::withSpread));
      figures(section.details());
      if (!section.latencies().isEmpty()) {
        paragraph(section.latencies().subject + ", by latency:");
        List<Metric> rows = new ArrayList<>(section.latencies().buckets());
        rows.add(section.latencies().samples());
        figures(rows);
      }
    }
    for (Growth growth : report.growth()) {
      paragraph("## " + growth.title());
      paragraph(growth.description());
      for (Map.Entry<String, List<Metric>> curve : growth.curves().entrySet()) {
        paragraph("### " + Labels.of(curve.getKey()));
        figures(curve.getValue());
      }
    }
    paragraph("## Method");
    HostInfo machine = report.machine();
    paragraph(
        "Measured on %s, %s, with data on %s. Finished at %s."
            .formatted(
                machine.hardware(), machine.system(), machine.fileSystem(), report.finished()));
    paragraph(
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

  private void paragraph(String text) {
    out.append(text.strip()).append("\n\n");
  }

  private void figures(List<Metric> metrics) {
    table(report.table("", metrics, Metric::text));
  }

  private void table(List<List<String>> rows) {
    if (rows.size() > 1) {
      List<String> lines = new ArrayList<>();
      rows.forEach(row -> lines.add("| " + String.join(" | ", row) + " |"));
      lines.add(1, "|" + "---|".repeat(rows.get(0).size()));
      paragraph(String.join("\n", lines));
    }
  }

  private static String withSpread(Metric metric, String target) {
    if (metric.values(target).size() < 2) {
      return metric.text(target);
    }
    return "%s (%s to %s)"
        .formatted(
            metric.text(target),
            metric.unit.format(metric.lowest(target)),
            metric.unit.format(metric.highest(target)));
  }
}

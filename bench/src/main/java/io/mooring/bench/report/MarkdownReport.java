package io.mooring.bench.report;

import io.mooring.bench.target.Machine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The report as Markdown, for documentation that is kept with the sources. */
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
    for (Section section : report.sections()) {

      paragraph("## " + section.name());
      paragraph("**" + Headline.of(section) + "**");
      paragraph(section.description());
      table(section.metrics(), true);
      if (!section.details().isEmpty()) {
        table(section.details(), false);
      }
      if (!section.latencies().isEmpty()) {
        paragraph(section.latencies().subject() + ", by their latency:");
        List<Metric> rows = new ArrayList<>(section.latencies().buckets());
        rows.add(section.latencies().samples());
        table(rows, false);
      }
      list(section.warnings());
    }
    for (Growth growth : report.growth()) {
      paragraph("## " + growth.title());
      paragraph(growth.description());
      growth
          .curves()
          .forEach(
              (title, steps) -> {
                paragraph("### " + title);
                table(steps, false);
              });
      list(growth.warnings());
    }
    @Nullable Recommendation verdict = report.recommendation();
    if (verdict != null) {
      paragraph("## Verdict");
      table(verdict.scores(), false);
      paragraph(verdict.method());
      paragraph("**" + verdict.headline() + "** " + verdict.reasons());
      paragraph(Recommendation.HOW_TO_SWITCH);
      paragraph("```yaml\n" + verdict.setting() + "```");
    }
    paragraph("## How it was measured");
    report.warnings().forEach(this::paragraph);
    Machine machine = report.machine();
    paragraph(
        "On %s, %s, data on %s, finished at %s."
            .formatted(
                machine.hardware(), machine.system(), machine.fileSystem(), report.finished()));
    paragraph(
        "Targets took turns on this machine, which the load generator shares. Figures are medians"
            + " of the rounds, some with the lowest and the highest in brackets. The generator"
            + " itself reaches "
            + Unit.PER_SECOND.format(report.ceilingPerSecond())
            + " against a server that does nothing.");
    for (Report.TargetFacts target : report.targets()) {
      out.append("- ").append(target.name()).append(": ").append(target.version()).append('\n');
    }
    out.append("\nThe same again:\n\n    ").append(report.command()).append('\n');
    return out.toString();
  }

  private void paragraph(String text) {
    out.append(text.strip()).append("\n\n");
  }

  private void list(List<String> items) {
    if (!items.isEmpty()) {
      paragraph("- " + String.join("\n- ", items));
    }
  }

  private void table(List<Metric> metrics, boolean withSpread) {
    List<String> targets = report.targetsIn(metrics);
    out.append("| | ").append(String.join(" | ", targets)).append(" |\n|---|");
    out.append("---|".repeat(targets.size())).append('\n');
    for (Metric metric : metrics) {
      if (!metric.targets().isEmpty()) {
        List<String> cells = targets.stream().map(it -> cell(metric, it, withSpread)).toList();
        out.append("| %s | %s |\n".formatted(metric.title(), String.join(" | ", cells)));
      }
    }
    out.append('\n');
  }

  private static String cell(Metric metric, String target, boolean withSpread) {
    if (!withSpread || metric.values(target).size() < 2) {
      return metric.text(target);
    }
    return "%s (%s to %s)"
        .formatted(
            metric.text(target),
            metric.unit().format(metric.lowest(target)),
            metric.unit().format(metric.highest(target)));
  }
}

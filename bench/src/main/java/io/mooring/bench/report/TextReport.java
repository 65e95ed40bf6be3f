package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The report for a terminal: the main figures, and at the end what to do. */
public final class TextReport {

  private static final int COLUMN_WIDTH = 13;

  private final StringBuilder out = new StringBuilder();
  private final Report report;

  private TextReport(Report report) {
    this.report = report;
  }

  /** Returns the whole text. */
  public static String of(Report report) {
    return new TextReport(report).text();
  }

  private String text() {
    report.sections().forEach(this::section);
    for (Growth growth : report.growth()) {
      line("\n" + growth.title() + "\n");
      growth.curves().forEach(this::table);
      warnings(growth.warnings());
    }
    warnings(report.warnings());
    @Nullable Recommendation verdict = report.recommendation();
    if (verdict != null) {
      line("");
      table("Verdict", verdict.scores());
      line(verdict.method() + "\n");
      line(verdict.headline() + " " + verdict.reasons());
      line(Recommendation.HOW_TO_SWITCH + "\n");
      line(verdict.setting().indent(4));
    }
    return out.toString();
  }

  private void section(Section section) {
    line("\n" + Headline.of(section) + "\n");
    List<Metric> rows = new ArrayList<>(section.metrics());
    if (!section.latencies().isEmpty()) {
      rows.add(section.latencies().samples());
    }
    table(section.name(), rows);
    warnings(section.warnings());
  }

  private void table(String title, List<Metric> metrics) {
    List<String> targets = report.targetsIn(metrics);
    out.append("%-36.36s".formatted(title));
    targets.forEach(target -> cell(metrics, target, target));
    line("");
    for (Metric metric : metrics) {
      out.append("  %-34s".formatted(metric.title()));
      for (String target : targets) {
        cell(metrics, target, metric.values(target).isEmpty() ? "" : metric.text(target));
      }
      line("");
    }
    line("");
  }

  private void cell(List<Metric> metrics, String target, String text) {
    int widest = metrics.stream().mapToInt(it -> it.text(target).length()).max().orElse(0);
    int width = Math.max(COLUMN_WIDTH, Math.max(widest, target.length()) + 2);
    out.append(" ".repeat(Math.max(1, width - text.length()))).append(text);
  }

  private void warnings(List<String> warnings) {
    warnings.forEach(warning -> line("! " + warning));
  }

  private void line(String text) {
    out.append(text).append('\n');
  }
}

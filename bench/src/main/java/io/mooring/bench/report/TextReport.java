package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.List;

/**
 * Renders the report for a terminal: the warnings, and then either the verdict with its supporting
 * metrics or the main metrics.
 */
public final class TextReport {

  private final StringBuilder out = new StringBuilder("\n");
  private final Report report;

  private TextReport(Report report) {
    this.report = report;
  }

  /** Returns the whole text. */
  public static String of(Report report) {
    return new TextReport(report).render();
  }

  private String render() {
    appendParagraph(report.allWarnings().stream().map(warning -> "! " + warning).toList());
    Verdict verdict = report.verdict();
    if (verdict != null) {
      appendTable(verdict.table(), "-");
      Recommendation advice = verdict.recommendation();
      appendParagraph(
          List.of(
              advice.text(),
              advice.instructions(),
              "",
              advice.configYaml().indent(4).stripTrailing()));
    }
    for (Section section : report.sections()) {
      List<Metric> decisive =
          section.metrics().stream().filter(it -> it.criterion != null).toList();
      if (verdict != null && !decisive.isEmpty()) {
        appendMetrics(Labels.of(section.name()), decisive);
        continue;
      }
      appendParagraph(List.of(section.headline()));
      List<Metric> rows = new ArrayList<>(section.metrics());
      rows.add(section.latencies().samples());
      appendMetrics(Labels.of(section.name()), rows);
    }
    for (Growth growth : report.growth()) {
      appendParagraph(List.of(growth.title()));
      growth.curves().forEach((title, steps) -> appendMetrics(Labels.of(title), steps));
    }
    return out.toString();
  }

  private void appendMetrics(String title, List<Metric> metrics) {
    appendTable(report.table("%-34.34s".formatted(title), metrics, Metric::format), "");
  }

  /**
   * Appends a table. {@code alignment} is the {@link String#format} flag for all columns but the
   * first.
   */
  private void appendTable(List<List<String>> rows, String alignment) {
    List<String> lines = new ArrayList<>();
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < row.size(); i++) {
        int column = i;
        int width = rows.stream().mapToInt(it -> it.get(column).length()).max().orElseThrow();
        line.append(("  %" + (i == 0 ? "-" : alignment) + (width + 1) + "s").formatted(row.get(i)));
      }
      lines.add(line.toString().stripTrailing());
    }
    appendParagraph(lines);
  }

  private void appendParagraph(List<String> lines) {
    if (!lines.isEmpty()) {
      out.append(String.join("\n", lines)).append("\n\n");
    }
  }
}

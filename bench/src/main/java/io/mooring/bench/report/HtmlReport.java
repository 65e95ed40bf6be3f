package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders the report as a self-contained HTML file. Text and bars are plain HTML; only the curves
 * need the embedded script.
 */
public final class HtmlReport {

  private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";

  private static final List<String> COMMON_TARGETS = List.of("lmdb", "memory", "rocksdb", "etcd");
  private static final int OTHER_COLORS = 4;

  private final Report report;
  private final StringBuilder out = new StringBuilder(1 << 17);

  private HtmlReport(Report report) {
    this.report = report;
  }

  /**
   * Returns the whole page.
   *
   * @throws IOException if a bundled resource is missing
   */
  public static String of(Report report) throws IOException {
    return new HtmlReport(report).render();
  }

  private String render() throws IOException {
    out.append(
        """
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <title>%s</title>
        <style>%s%s</style>
        </head>
        <body>
        <main style="--name:%sch">
        <p class="kicker">Mooring benchmark · %s</p>
        """
            .formatted(
                escape(headline()),
                readResource(UPLOT + "uPlot.min.css"),
                readResource("report.css"),
                report.targets().stream().mapToInt(it -> it.name().length() + 1).max().orElse(0),
                escape(report.finished())));
    List<String> warnings = report.allWarnings();
    if (!warnings.isEmpty()) {
      out.append("<ul class=\"warnings\">");
      warnings.forEach(warning -> appendElement("li", "", warning));
      out.append("</ul>\n");
    }
    appendElement("h1", "", headline());
    if (report.verdict() != null) {
      appendVerdict(report.verdict());
    }
    for (int i = 0; i < report.sections().size(); i++) {
      appendSection(i, report.sections().size() == 1 && report.verdict() == null);
    }
    for (int i = 0; i < report.growth().size(); i++) {
      appendGrowth(i);
    }
    appendEnvironment();
    out.append("</main>\n<script type=\"application/json\" id=\"data\">")
        .append(JsonReport.of(report).replace("<", "\\u003c"))
        .append("</script>\n<script>")
        .append(readResource(UPLOT + "uPlot.iife.min.js"))
        .append("</script>\n<script>")
        .append(readResource("report.js"))
        .append("</script>\n</body>\n</html>\n");
    return out.toString();
  }

  private String headline() {
    if (report.verdict() != null) {
      return report.verdict().headline();
    }
    if (!report.growth().isEmpty()) {
      return "Scaling with --" + report.growth().get(0).option();
    }
    int workloadCount = report.sections().size();
    return workloadCount == 1
        ? report.sections().get(0).headline()
        : workloadCount + " workloads compared";
  }

  private void appendVerdict(Verdict verdict) {
    out.append("<div class=\"grid\">\n");
    if (!verdict.table().isEmpty()) {
      openCard("card wide answers", "Best engine by criterion", Verdict.METHOD);
      appendTable(verdict.table());
      out.append("</div>\n");
    }
    openCard("card wide", verdict.recommendation().text(), verdict.recommendation().instructions());
    appendElement("pre", "", verdict.recommendation().configYaml());
    out.append("</div>\n</div>\n");
  }

  private void appendSection(int index, boolean single) {
    Section section = report.sections().get(index);
    if (!single) {
      appendElement("p", "kicker", Labels.of(section.name()));
      appendElement("h2", "", section.headline());
    }
    appendElement("p", "soft", section.description());
    out.append("<div class=\"grid\">\n");
    for (int i = 0; i < section.metrics().size(); i++) {
      // After the first card there are two per row, and an odd one at the end fills its row.
      boolean alone = i == section.metrics().size() - 1 && i % 2 == 1;
      appendBars(section.metrics().get(i), i == 0 || alone);
    }
    if (!section.latencies().isEmpty()) {
      appendHistogram(section.latencies());
    }
    if (!section.curves().warmUp().isEmpty()) {
      appendWarmUpCurves(index, section);
    }
    for (int i = 0; i < section.curves().timelines().size(); i++) {
      Metric timeline = section.curves().timelines().get(i);
      openCard("card", timeline.label() + " over time", capitalize(timeline.explanation));
      appendChart(
          timeline.targets(), "data-section=\"%s\" data-timeline=\"%s\"".formatted(index, i));
      out.append("</div>\n");
    }
    if (!section.details().isEmpty()) {
      openCard("card wide", "Details", "Median of all rounds");
      appendTable(report.table("", section.details(), Metric::format));
      out.append("</div>\n");
    }
    out.append("</div>\n");
    appendRounds(section);
  }

  private void appendGrowth(int index) {
    Growth growth = report.growth().get(index);
    appendElement("h2", "", growth.title());
    appendElement("p", "soft", growth.description());
    out.append("<div class=\"grid\">\n");
    for (Map.Entry<String, List<Metric>> curve : growth.curves().entrySet()) {
      Metric first = curve.getValue().get(0);
      openCard("card", Labels.of(curve.getKey()), capitalize(direction(first)));
      appendChart(
          first.targets(),
          "data-growth=\"%s\" data-metric=\"%s\"".formatted(index, curve.getKey()));
      appendTable(report.table("", curve.getValue(), Metric::format));
      out.append("</div>\n");
    }
    out.append("</div>\n");
  }

  private static String direction(Metric metric) {
    return metric.moreIsBetter ? "higher is better" : "lower is better";
  }

  private void appendBars(Metric metric, boolean wide) {
    String caption =
        Stream.of(metric.explanation, metric.ranked ? direction(metric) : "")
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining(" · "));
    openCard(wide ? "card wide" : "card", metric.label(), capitalize(caption));
    double max = metric.targets().stream().mapToDouble(metric::highest).max().orElse(1);
    double scale = max > 0 ? 100 / max : 0;
    String best = metric.ranked ? metric.ranking().get(0) : "";
    for (String target : report.targetsIn(List.of(metric))) {
      double low = metric.lowest(target) * scale;
      double high = metric.highest(target) * scale;
      out.append("<div class=\"bar").append(target.equals(best) ? " best" : "").append("\">");
      appendElement("span", "name", target);
      out.append(
          Text.format(
              "<div class=\"track %s\"><div class=\"fill\" style=\"width:%.2f%%\"></div>",
              color(target), metric.median(target) * scale));
      if (metric.values(target).size() > 1) {
        out.append(
            Text.format(
                "<div class=\"spread\" style=\"left:%.2f%%;width:%.2f%%\"></div>",
                low, high - low));
      }
      out.append("</div>");
      appendElement("span", "value", metric.format(target));
      out.append("</div>\n");
    }
    out.append("</div>\n");
  }

  private static String capitalize(String text) {
    return text.isEmpty()
        ? text
        : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }

  /** Returns a target's CSS color class. The common targets have the same color in every report. */
  private String color(String target) {
    int commonIndex = COMMON_TARGETS.indexOf(target);
    if (commonIndex >= 0) {
      return "c" + commonIndex;
    }
    List<String> others =
        report.targets().stream()
            .map(Report.TargetInfo::name)
            .filter(name -> !COMMON_TARGETS.contains(name))
            .toList();
    return "c" + (COMMON_TARGETS.size() + Math.max(0, others.indexOf(target)) % OTHER_COLORS);
  }

  /**
   * Draws the histograms side by side. It also prints the counts, because the tail's bars are too
   * small to see.
   */
  private void appendHistogram(Latencies latencies) {
    Metric samples = latencies.samples();
    List<String> targets = report.targetsIn(List.of(samples));
    openCard("card wide", "Latency histogram", latencies.subject + ", all rounds");
    out.append("<div class=\"scroll\"><table class=\"histogram\">");
    appendRow("th", Report.row("", targets.stream()));
    for (Metric bucket : latencies.buckets()) {
      out.append("<tr>");
      appendElement("td", "", bucket.title);
      for (String target : targets) {
        double count = bucket.median(target);
        out.append(
            Text.format(
                "<td class=\"%s\" style=\"--share:%.1f%%\">%s</td>",
                color(target),
                100 * count / samples.median(target),
                count == 0 ? "" : bucket.format(target)));
      }
      out.append("</tr>\n");
    }
    appendRow("td", Report.row("Samples", targets.stream().map(samples::format)));
    out.append("</table></div></div>\n");
  }

  private void appendWarmUpCurves(int index, Section section) {
    openCard("card wide", "Warm-up", "Requests or events per second while each target warms up.");
    appendChart(section.curves().warmUp().keySet(), "data-section=\"" + index + "\"");
    out.append("</div>\n");
  }

  /**
   * Adds a legend, and a container in which the script draws the data that {@code attributes}
   * identify.
   */
  private void appendChart(Collection<String> targets, String attributes) {
    out.append("<div class=\"legend\">");
    for (String target : targets) {
      out.append("<span><i class=\"dot ").append(color(target)).append("\"></i>");
      out.append(escape(target)).append("</span>");
    }
    out.append("</div><div class=\"chart\" ").append(attributes).append("></div>");
  }

  private void appendTable(List<List<String>> rows) {
    out.append("<div class=\"scroll\"><table>");
    for (int i = 0; i < rows.size(); i++) {
      appendRow(i == 0 ? "th" : "td", rows.get(i));
    }
    out.append("</table></div>");
  }

  private void appendRounds(Section section) {
    out.append("<details><summary>Individual rounds</summary><div class=\"scroll\"><table>\n");
    if (!section.order().isEmpty()) {
      Stream<String> order = section.order().stream().map(targets -> String.join(", ", targets));
      appendRow("td", Report.row("Order of the targets", order));
    }
    for (Metric metric : section.metrics()) {
      for (String target : metric.targets()) {
        Stream<String> values = metric.values(target).stream().map(metric.unit::format);
        appendRow("td", Report.row(metric.label() + ", " + target, values));
      }
    }
    out.append("</table></div></details>\n");
  }

  private void appendEnvironment() {
    out.append("<details><summary>Machine, versions and commands</summary><dl>\n");
    appendDefinition("Machine", report.machine().hardware());
    appendDefinition("System", report.machine().system());
    appendDefinition("Commit", report.commit());
    if (!report.machine().fileSystem().isEmpty()) {
      appendDefinition("File system", report.machine().fileSystem());
    }
    appendDefinition(
        "Load generator",
        "up to "
            + Unit.PER_SECOND.format(report.ceilingPerSecond())
            + ", measured against a no-op server");
    report.targets().forEach(target -> appendDefinition(target.name(), target.version()));
    out.append("</dl>\n");
    appendElement("p", "soft", "To repeat this benchmark:");
    appendElement("pre", "", report.command());
    appendElement("p", "soft", "The targets were started with:");
    report.targets().forEach(target -> appendElement("pre", "", target.command()));
    out.append(
        """
        <p><a id="raw" download="benchmark.json">Download all results as JSON</a></p>
        </details>
        <p class="soft" style="margin-top:28px">Bars show the median of all rounds, and thin lines \
        the range. Targets were measured in turn on the machine that also ran the load generator, \
        so ratios are more reliable than absolute figures.</p>
        """);
  }

  private void openCard(String cssClass, String title, String caption) {
    out.append("<div class=\"").append(cssClass).append("\">");
    appendElement("h3", "", title);
    appendElement("p", "soft", caption);
  }

  private void appendRow(String tag, List<String> cells) {
    out.append("<tr>");
    cells.forEach(cell -> appendElement(tag, "", cell));
    out.append("</tr>\n");
  }

  private void appendDefinition(String name, String value) {
    appendElement("dt", "", name);
    appendElement("dd", "", value);
  }

  private void appendElement(String tag, String cssClass, String text) {
    out.append('<').append(tag);
    if (!cssClass.isEmpty()) {
      out.append(" class=\"").append(cssClass).append('"');
    }
    out.append('>').append(escape(text)).append("</").append(tag).append(">\n");
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace("\"", "&quot;")
        .replaceAll("(?<=[0-9]) (?=([µm]?s|[KMG]?i?B)\\b)", "&nbsp;");
  }

  private static String readResource(String name) throws IOException {
    try (InputStream in = HtmlReport.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IOException("mooring.jar is missing the resource " + name);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}

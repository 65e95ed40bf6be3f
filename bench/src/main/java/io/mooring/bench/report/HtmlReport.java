package io.mooring.bench.report;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The report as one HTML file that needs nothing else. Text and bars are plain HTML; only the
 * curves need the script that is part of the file.
 */
public final class HtmlReport {

  private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";

  private static final List<String> USUAL_TARGETS = List.of("lmdb", "memory", "rocksdb", "etcd");
  private static final int OTHER_COLOURS = 4;

  private final Report report;
  private final StringBuilder out = new StringBuilder(1 << 17);

  private HtmlReport(Report report) {
    this.report = report;
  }

  /**
   * Returns the whole page.
   *
   * @throws IOException when the program lacks a file that belongs to it
   */
  public static String of(Report report) throws IOException {
    return new HtmlReport(report).page();
  }

  private String page() throws IOException {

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
                resource(UPLOT + "uPlot.min.css"),
                resource("report.css"),
                report.targets().stream().mapToInt(it -> it.name().length() + 1).max().orElse(0),
                escape(report.finished())));
    element("h1", "", headline());
    warnings(report.warnings());
    @Nullable Recommendation recommendation = report.recommendation();
    if (recommendation != null) {
      recommendation(recommendation);
    }
    for (int i = 0; i < report.sections().size(); i++) {
      section(i, report.sections().size() == 1 && recommendation == null);
    }
    for (int i = 0; i < report.growth().size(); i++) {
      growth(i);
    }
    facts();
    out.append("</main>\n<script type=\"application/json\" id=\"data\">")
        .append(JsonReport.of(report).replace("<", "\\u003c"))
        .append("</script>\n<script>")
        .append(resource(UPLOT + "uPlot.iife.min.js"))
        .append("</script>\n<script>")
        .append(resource("report.js"))
        .append("</script>\n</body>\n</html>\n");
    return out.toString();
  }

  private String headline() {
    if (report.recommendation() != null) {
      return report.recommendation().headline();
    }
    if (!report.growth().isEmpty()) {
      return "What changes with --" + report.growth().get(0).option();
    }
    int loads = report.sections().size();
    return loads == 1 ? Headline.of(report.sections().get(0)) : loads + " loads compared";
  }

  private void recommendation(Recommendation recommendation) {
    element("p", "lead", recommendation.reasons());
    out.append("<div class=\"grid\">\n<div class=\"card wide\">");
    element("h3", "", "Verdict");
    element("p", "soft", recommendation.method());
    table(recommendation.scores());
    out.append("</div>\n<div class=\"card wide\">");
    element("h3", "", "The setting");
    element("p", "soft", Recommendation.HOW_TO_SWITCH);
    element("pre", "", recommendation.setting());
    out.append("</div>\n</div>\n");
  }

  private void section(int index, boolean single) {
    Section section = report.sections().get(index);
    if (!single) {
      element("p", "kicker", section.name());
      element("h2", "", Headline.of(section));
    }
    element("p", "soft", section.description());
    warnings(section.warnings());
    out.append("<div class=\"grid\">\n");
    for (int i = 0; i < section.metrics().size(); i++) {
      // Behind the first there are two in a row; an odd one at the end fills its row.
      boolean alone = i == section.metrics().size() - 1 && i % 2 == 1;
      bars(section.metrics().get(i), i == 0 || alone);
    }
    if (!section.latencies().isEmpty()) {
      histogram(section.latencies());
    }
    if (!section.curves().warmUp().isEmpty()) {
      curves(index, section);
    }
    for (int i = 0; i < section.curves().timelines().size(); i++) {
      Metric timeline = section.curves().timelines().get(i);
      out.append("<div class=\"card\">");
      element("h3", "", timeline.title() + " over time");
      element("p", "soft", sentence(timeline.explanation()));
      chart(timeline.targets(), "data-section=\"%s\" data-timeline=\"%s\"".formatted(index, i));
      out.append("</div>\n");
    }
    if (!section.details().isEmpty()) {
      out.append("<div class=\"card wide\">");
      element("h3", "", "In detail");
      element("p", "soft", "Medians of the rounds");
      table(section.details());
      out.append("</div>\n");
    }
    out.append("</div>\n");
    rounds(section);
  }

  private void growth(int index) {
    Growth growth = report.growth().get(index);
    element("h2", "", growth.title());
    element("p", "soft", growth.description());
    warnings(growth.warnings());
    out.append("<div class=\"grid\">\n");
    growth
        .curves()
        .forEach(
            (title, steps) -> {
              out.append("<div class=\"card\">");
              element("h3", "", title);
              element(
                  "p", "soft", steps.get(0).moreIsBetter() ? "More is better" : "Less is better");
              chart(
                  steps.get(0).targets(),
                  "data-growth=\"%s\" data-metric=\"%s\"".formatted(index, title));
              table(steps);
              out.append("</div>\n");
            });
    out.append("</div>\n");
  }

  private void warnings(List<String> warnings) {
    if (!warnings.isEmpty()) {
      out.append("<ul class=\"warnings\">");
      warnings.forEach(warning -> element("li", "", warning));
      out.append("</ul>\n");
    }
  }

  private void bars(Metric metric, boolean wide) {
    if (metric.targets().isEmpty()) {
      return;
    }
    out.append("<div class=\"card").append(wide ? " wide" : "").append("\">");
    element("h3", "", metric.title());
    String direction = metric.moreIsBetter() ? "more is better" : "less is better";
    String caption =
        Stream.of(metric.explanation(), metric.isRanked() ? direction : "")
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining(" · "));
    element("p", "soft", sentence(caption));
    double most = metric.targets().stream().mapToDouble(metric::highest).max().orElse(1);
    double scale = most > 0 ? 100 / most : 0;
    String best = metric.isRanked() ? metric.ranking().get(0) : "";
    for (Report.TargetFacts facts : report.targets()) {
      String target = facts.name();
      if (metric.values(target).isEmpty()) {
        continue;
      }
      double low = metric.lowest(target) * scale;
      double high = metric.highest(target) * scale;
      out.append("<div class=\"bar").append(target.equals(best) ? " best" : "").append("\">");
      element("span", "name", target);
      out.append(
          String.format(
              Locale.ROOT,
              "<div class=\"track %s\"><div class=\"fill\" style=\"width:%.2f%%\"></div>",
              colour(target),
              metric.median(target) * scale));
      if (metric.values(target).size() > 1) {
        out.append(
            String.format(
                Locale.ROOT,
                "<div class=\"spread\" style=\"left:%.2f%%;width:%.2f%%\"></div>",
                low,
                high - low));
      }
      out.append("</div>");
      element("span", "value", metric.text(target));
      out.append("</div>\n");
    }
    out.append("</div>\n");
  }

  private static String sentence(String text) {
    return text.isEmpty()
        ? text
        : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }

  /** Gives the usual targets the same colour on every page. */
  private String colour(String target) {
    int usual = USUAL_TARGETS.indexOf(target);
    if (usual >= 0) {
      return "c" + usual;
    }
    List<String> others =
        report.targets().stream()
            .map(Report.TargetFacts::name)
            .filter(name -> !USUAL_TARGETS.contains(name))
            .toList();
    return "c" + (USUAL_TARGETS.size() + Math.max(0, others.indexOf(target)) % OTHER_COLOURS);
  }

  /** Draws the histograms side by side, with the counts, since a tail is too thin for a bar. */
  private void histogram(Latencies latencies) {
    Metric samples = latencies.samples();
    List<String> targets = report.targetsIn(List.of(samples));
    out.append("<div class=\"card wide\">");
    element("h3", "", "Histogram of latencies");
    element("p", "soft", latencies.subject() + ", in all rounds");
    out.append("<div class=\"scroll\"><table class=\"histogram\"><tr><th></th>");
    targets.forEach(target -> element("th", "", target));
    out.append("</tr>\n");
    for (Metric bucket : latencies.buckets()) {
      out.append("<tr>");
      element("td", "", bucket.title());
      for (String target : targets) {
        double count = bucket.median(target);
        out.append(
            String.format(
                Locale.ROOT,
                "<td class=\"%s\" style=\"--share:%.1f%%\">%s</td>",
                colour(target),
                100 * count / samples.median(target),
                count == 0 ? "" : bucket.text(target)));
      }
      out.append("</tr>\n");
    }
    out.append("<tr>");
    element("td", "", "Samples");
    targets.forEach(target -> element("td", "", samples.text(target)));
    out.append("</tr></table></div></div>\n");
  }

  private void curves(int index, Section section) {
    out.append("<div class=\"card wide\">");
    element("h3", "", "From the first second");
    element("p", "soft", "Requests or events a second while a target warms up.");
    chart(section.curves().warmUp().keySet(), "data-section=\"" + index + "\"");
    out.append("</div>\n");
  }

  /** Adds a legend, and a box in which the script draws the data that the attributes name. */
  private void chart(Collection<String> targets, String attributes) {
    out.append("<div class=\"legend\">");
    for (String target : targets) {
      out.append("<span><i class=\"dot ").append(colour(target)).append("\"></i>");
      out.append(escape(target)).append("</span>");
    }
    out.append("</div><div class=\"chart\" ").append(attributes).append("></div>");
  }

  private void table(List<Metric> metrics) {
    List<String> targets = report.targetsIn(metrics);
    out.append("<div class=\"scroll\"><table><tr><th></th>");
    targets.forEach(target -> element("th", "", target));
    out.append("</tr>\n");
    for (Metric metric : metrics) {
      out.append("<tr>");
      element("td", "", metric.title());
      for (String target : targets) {
        element("td", "", metric.values(target).isEmpty() ? "–" : metric.text(target));
      }
      out.append("</tr>\n");
    }
    out.append("</table></div>");
  }

  private void rounds(Section section) {
    out.append("<details><summary>Every round</summary><div class=\"scroll\"><table>\n");
    for (Metric metric : section.metrics()) {
      for (String target : metric.targets()) {
        out.append("<tr>");
        element("td", "", metric.title() + ", " + target);
        metric.values(target).forEach(value -> element("td", "", metric.unit().format(value)));
        out.append("</tr>\n");
      }
    }
    out.append("</table></div></details>\n");
  }

  private void facts() {
    out.append("<details><summary>Machine, versions and commands</summary><dl>\n");
    fact(
        "Machine",
        String.format(
            Locale.ROOT,
            "%d cores of %s, %,d MiB of memory",
            report.machine().cores(),
            report.machine().describeProcessor(),
            report.machine().memoryMib()));
    fact("System", report.machine().system());
    if (!report.machine().fileSystem().isEmpty()) {
      fact("Data on", report.machine().fileSystem());
    }
    fact(
        "Load generator",
        "at most "
            + Unit.PER_SECOND.format(report.ceilingPerSecond())
            + ", measured against a server that does nothing");
    report.targets().forEach(target -> fact(target.name(), target.version()));
    out.append("</dl>\n");
    element("p", "soft", "This benchmark again:");
    element("pre", "", report.command());
    element("p", "soft", "The targets were started with:");
    for (Report.TargetFacts target : report.targets()) {
      element("pre", "", target.command());
    }
    out.append(
        """
        <p><a id="raw" download="benchmark.json">All figures as JSON</a></p>
        </details>
        <p class="soft" style="margin-top:28px">Bars show the median of the rounds, thin lines the \
        lowest and the highest. Targets took turns on the same machine, and the load generator ran \
        there too: trust the ratios more than the figures.</p>
        """);
  }

  private void fact(String name, String value) {
    element("dt", "", name);
    element("dd", "", value);
  }

  private void element(String tag, String style, String text) {
    out.append('<').append(tag);
    if (!style.isEmpty()) {
      out.append(" class=\"").append(style).append('"');
    }
    out.append('>').append(escape(text)).append("</").append(tag).append(">\n");
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace("\"", "&quot;")
        .replaceAll("(?<=[0-9]) (?=([µm]?s|[KMG]?i?B|[%×])\\b|[%×] )", "&nbsp;");
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = HtmlReport.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IOException("the program lacks its file " + name);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}

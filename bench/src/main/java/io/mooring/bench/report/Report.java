package io.mooring.bench.report;

import io.mooring.bench.target.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All that one benchmark has found.
 *
 * @param finished when it ended, as {@code 2026-12-18 18:30 UTC}
 * @param complete false if it was interrupted, or has lost all its targets
 * @param command the command line that repeats it, without its secrets
 * @param commit of the program that has measured, and of the members that it has started
 * @param machine where it ran
 * @param ceilingPerSecond what the load generator reaches against a server that does nothing
 * @param targets what was measured
 * @param sections one for each workload; empty if there are growth curves
 * @param growth one for each workload if an option had several values, else empty
 * @param verdict null unless engines were compared, and for growth curves
 * @param warnings what makes all results less certain
 */
public record Report(
    String finished,
    boolean complete,
    String command,
    String commit,
    Machine machine,
    double ceilingPerSecond,
    List<TargetFacts> targets,
    List<Section> sections,
    List<Growth> growth,
    @Nullable Verdict verdict,
    List<String> warnings) {

  /**
   * A target as the reader may want to start it.
   *
   * @param name its short name
   * @param version the version that it reports, such as {@code Mooring 0.1.0} or {@code 3.7.1}
   * @param command how it was started, or its addresses
   */
  public record TargetFacts(String name, String version, String command) {}

  /** Whether any load has figures. */
  public boolean hasResults() {
    return !sections.isEmpty() || !growth.isEmpty();
  }

  /**
   * Writes the page with its JSON beside it.
   *
   * @param chosen the file of the page; null for one that is named after the time
   * @param markdown a further file for the page as Markdown, or null
   * @return the file of the page
   */
  public Path write(@Nullable Path chosen, @Nullable Path markdown) throws IOException {
    String stamp = finished.replaceAll("[^0-9]", "");
    Path page = chosen == null ? Path.of("mooring-bench-" + stamp + ".html") : chosen;
    String name = String.valueOf(page.getFileName());
    write(page, HtmlReport.of(this));
    write(page.resolveSibling(name.replaceFirst("\\.html?$", "") + ".json"), JsonReport.of(this));
    if (markdown != null) {
      write(markdown, MarkdownReport.of(this));
    }
    return page;
  }

  /** Writes a file whole or not at all. */
  private static void write(Path file, String text) throws IOException {
    try {
      Files.writeString(file, text);
    } catch (IOException e) {
      // For example on a full disk. A device such as /dev/full stays.
      if (Files.isRegularFile(file)) {
        Files.delete(file);
      }
      throw new IOException("cannot write " + file + ": " + e.getMessage(), e);
    }
  }

  /** Returns the warnings of the run and of all its loads, which every form shows first. */
  List<String> allWarnings() {
    List<String> all = new ArrayList<>(warnings);
    for (Section section : sections) {
      String load = sections.size() > 1 ? section.name() + ": " : "";
      section.warnings().forEach(warning -> all.add(load + warning));
    }
    growth.forEach(curves -> all.addAll(curves.warnings()));
    return all.stream().distinct().toList();
  }

  /** Returns a row of targets, and below it a row for each metric that has values. */
  List<List<String>> table(
      String title, List<Metric> metrics, BiFunction<Metric, String, String> cell) {
    List<String> names = targetsIn(metrics);
    List<List<String>> rows = new ArrayList<>(List.of(row(title, names.stream())));
    for (Metric metric : metrics) {
      if (!metric.targets().isEmpty()) {
        rows.add(row(metric.label(), names.stream().map(name -> cell.apply(metric, name))));
      }
    }
    return rows;
  }

  static List<String> row(String title, Stream<String> cells) {
    return Stream.concat(Stream.of(title), cells).toList();
  }

  /** Returns the targets that have values in any of the metrics, always in the same order. */
  List<String> targetsIn(List<Metric> metrics) {
    return targets.stream()
        .map(TargetFacts::name)
        .filter(name -> metrics.stream().anyMatch(metric -> !metric.values(name).isEmpty()))
        .toList();
  }
}

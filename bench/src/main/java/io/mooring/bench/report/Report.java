package io.mooring.bench.report;

import io.mooring.bench.target.HostInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All results of one benchmark run.
 *
 * @param finished when the run ended, as in {@code 2026-12-18 18:30 UTC}
 * @param complete false if the run was interrupted, or all of its targets failed
 * @param command the command line that reproduces the run, with secrets removed
 * @param commit the commit of the benchmark and of the members that it started
 * @param machine the machine that it ran on
 * @param ceilingPerSecond the load generator's throughput against a no-op server
 * @param targets the targets that were measured
 * @param sections one per workload; empty if there are growth curves
 * @param growth one per workload if an option had several values, otherwise empty
 * @param verdict null if no engines were compared, or if there are growth curves
 * @param warnings the warnings that apply to the whole run
 */
public record Report(
    String finished,
    boolean complete,
    String command,
    String commit,
    HostInfo machine,
    double ceilingPerSecond,
    List<TargetInfo> targets,
    List<Section> sections,
    List<Growth> growth,
    @Nullable Verdict verdict,
    List<String> warnings) {

  /**
   * What a reader needs to know to start the same target.
   *
   * @param name its short name
   * @param version the version that it reports, such as {@code Mooring 0.1.0} or {@code 3.7.1}
   * @param command the command that started it, or an external server's addresses
   */
  public record TargetInfo(String name, String version, String command) {}

  /** Whether any workload has results. */
  public boolean hasResults() {
    return !sections.isEmpty() || !growth.isEmpty();
  }

  /**
   * Writes the HTML report, and a JSON file next to it.
   *
   * @param htmlFile the HTML file; null for a name with a timestamp
   * @param markdown an additional Markdown file, or null
   * @return the HTML file
   */
  public Path write(@Nullable Path htmlFile, @Nullable Path markdown) throws IOException {
    String stamp = finished.replaceAll("[^0-9]", "");
    Path page = htmlFile == null ? Path.of("mooring-bench-" + stamp + ".html") : htmlFile;
    String name = String.valueOf(page.getFileName());
    write(page, HtmlReport.of(this));
    write(page.resolveSibling(name.replaceFirst("\\.html?$", "") + ".json"), JsonReport.of(this));
    if (markdown != null) {
      write(markdown, MarkdownReport.of(this));
    }
    return page;
  }

  /** Writes a file, and deletes it if the write fails so that no partial file remains. */
  private static void write(Path file, String text) throws IOException {
    try {
      Files.writeString(file, text);
    } catch (IOException e) {
      // For example, the disk is full. Never delete a device such as /dev/full.
      if (Files.isRegularFile(file)) {
        Files.delete(file);
      }
      throw new IOException("cannot write " + file + ": " + e.getMessage(), e);
    }
  }

  /**
   * Returns the warnings of the run and of all its workloads. Every report format shows them first.
   */
  List<String> allWarnings() {
    List<String> all = new ArrayList<>(warnings);
    for (Section section : sections) {
      String workloadPrefix = sections.size() > 1 ? section.name() + ": " : "";
      section.warnings().forEach(warning -> all.add(workloadPrefix + warning));
    }
    growth.forEach(curves -> all.addAll(curves.warnings()));
    return all.stream().distinct().toList();
  }

  /** Returns a table with a header row of targets, and a row for each metric that has values. */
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
        .map(TargetInfo::name)
        .filter(name -> metrics.stream().anyMatch(metric -> !metric.values(name).isEmpty()))
        .toList();
  }
}

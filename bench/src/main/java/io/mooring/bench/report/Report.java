package io.mooring.bench.report;

import io.mooring.bench.target.Machine;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that one benchmark has found.
 *
 * @param finished when it ended, as {@code 2026-12-18 18:30 UTC}
 * @param complete false if it was interrupted, or has lost all its targets
 * @param command the command line that repeats it
 * @param machine where it ran
 * @param ceilingPerSecond what the load generator reaches against a server that does nothing
 * @param targets what was measured
 * @param sections one for each workload; empty if there are growth curves
 * @param growth one for each workload if an option had several values, else empty
 * @param recommendation null unless engines were compared, and for growth curves
 * @param warnings what makes all results less certain
 */
public record Report(
    String finished,
    boolean complete,
    String command,
    Machine machine,
    double ceilingPerSecond,
    List<TargetFacts> targets,
    List<Section> sections,
    List<Growth> growth,
    @Nullable Recommendation recommendation,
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

  /** Returns the targets that have values in any of the metrics, always in the same order. */
  List<String> targetsIn(List<Metric> metrics) {
    return targets.stream()
        .map(TargetFacts::name)
        .filter(name -> metrics.stream().anyMatch(metric -> !metric.values(name).isEmpty()))
        .toList();
  }
}

package io.mooring.bench.report;

import java.util.List;
import java.util.Map;

/**
 * The results of one workload.
 *
 * @param name the workload as on the command line
 * @param description what the clients did, in a sentence or two
 * @param metrics the quantities shown as bars; the first one decides which target is best
 * @param details further quantities, for a table
 * @param warmUp completed requests a second by target, in steps of {@link #stepMs}
 * @param timelines quantities whose values are no rounds, but the steps of the first round
 * @param stepMs time between two points of the curves
 * @param warnings what makes these results less certain
 */
public record Section(
    String name,
    String description,
    List<Metric> metrics,
    List<Metric> details,
    Map<String, List<Double>> warmUp,
    List<Metric> timelines,
    long stepMs,
    List<String> warnings) {

  /** Creates a section without timelines. */
  public Section(
      String name,
      String description,
      List<Metric> metrics,
      List<Metric> details,
      Map<String, List<Double>> warmUp,
      long stepMs,
      List<String> warnings) {
    this(name, description, metrics, details, warmUp, List.of(), stepMs, warnings);
  }
}

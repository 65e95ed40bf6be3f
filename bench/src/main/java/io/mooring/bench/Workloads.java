package io.mooring.bench;

import io.mooring.bench.options.RawOptions;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.OptionSpec;

/** The list of all workloads. */
final class Workloads {

  /** The workloads of earlier releases, which scripts may still name. */
  private static final Set<String> REMOVED =
      Set.of(
          "purge",
          "rolling",
          "overload",
          "catch-up",
          "quiet-faults",
          "history",
          "registry",
          "register",
          "checks");

  private Workloads() {}

  /** Returns a new instance of each named workload, in the order in which the help lists them. */
  static List<Workload> all(WorkloadContext context) {
    return List.of(
        new OperationsBench(context),
        new SizeBench(context),
        new FillBench(context),
        new RestartBench(context),
        new ColdBench(context),
        new FailoverBench(context),
        new WatchBench(context),
        new QuietBench(context),
        new SoakBench(context),
        new SizingBench(context),
        new FleetBench(context),
        new CapacityBench(context),
        new CatalogueBench(context),
        new EurekaBench(context),
        new EurekaFaultsBench(context),
        new ConsulBench(context));
  }

  /**
   * Returns a new workload for a command-line argument. An unknown name is treated as a request
   * mix.
   *
   * @throws IllegalArgumentException if there is no such workload or mix
   */
  static Workload create(String word, WorkloadContext context) {
    if (REMOVED.contains(word)) {
      throw new IllegalArgumentException(
          "the %s workload was removed in 0.5.0; `mooring help bench all` lists the current ones"
              .formatted(word));
    }
    return all(context).stream()
        .filter(workload -> workload.name().equals(word))
        .findFirst()
        .orElseGet(() -> new MixBench(word, context));
  }

  /** Returns the options that affect a workload's results. */
  static List<OptionSpec> optionsOf(Workload workload, RawOptions arguments) {
    return workload.optionHolders().stream()
        .flatMap(holder -> arguments.declaredBy(holder).stream())
        .filter(option -> !workload.unusedOptions.contains(option.longestName()))
        .toList();
  }
}

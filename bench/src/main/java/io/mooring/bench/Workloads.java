package io.mooring.bench;

import io.mooring.bench.options.RawOptions;
import java.util.List;
import picocli.CommandLine.Model.OptionSpec;

/** The list of all workloads. */
final class Workloads {

  private Workloads() {}

  /** Returns a new instance of each named workload, in the order in which the help lists them. */
  static List<Workload> all(WorkloadContext context) {
    return List.of(
        new OperationsBench(context),
        new SizeBench(context),
        new FillBench(context),
        new RestartBench(context),
        new PurgeBench(context),
        new ColdBench(context),
        new FailoverBench(context),
        new RollingBench(context),
        new OverloadBench(context),
        new WatchBench(context),
        new CatchUpBench(context),
        new QuietBench(context),
        new QuietBench.WithFaults(context),
        new SoakBench(context),
        new HistoryBench(context),
        new SizingBench(context),
        new RegistryBench(context),
        new RegisterBench(context),
        new FleetBench(context),
        new CatalogueBench(context),
        new ChecksBench(context),
        new EurekaBench(context),
        new EurekaFaultsBench(context),
        new ConsulBench(context));
  }

  /**
   * Returns a new workload for a command-line argument. An unknown name is treated as a request
   * mix.
   */
  static Workload create(String word, WorkloadContext context) {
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

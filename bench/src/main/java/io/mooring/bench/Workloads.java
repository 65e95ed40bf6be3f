package io.mooring.bench;

import io.mooring.bench.options.RawOptions;
import java.util.List;
import picocli.CommandLine.Model.OptionSpec;

/** The list of all workloads. */
final class Workloads {

  private Workloads() {}

  /** Returns a new instance of each named workload, in the order in which the help lists them. */
  static List<Workload> all(WorkloadContext setup) {
    return List.of(
        new OperationsBench(setup),
        new SizeBench(setup),
        new FillBench(setup),
        new RestartBench(setup),
        new PurgeBench(setup),
        new ColdBench(setup),
        new FailoverBench(setup),
        new RollingBench(setup),
        new OverloadBench(setup),
        new WatchBench(setup),
        new CatchUpBench(setup),
        new QuietBench(setup),
        new QuietBench.WithFaults(setup),
        new SoakBench(setup),
        new HistoryBench(setup),
        new SizingBench(setup),
        new RegistryBench(setup),
        new RegisterBench(setup),
        new FleetBench(setup),
        new CatalogueBench(setup),
        new ChecksBench(setup),
        new EurekaBench(setup),
        new EurekaFaultsBench(setup),
        new ConsulBench(setup));
  }

  /**
   * Returns a new workload for a command-line argument. An unknown name is treated as a request
   * mix.
   */
  static Workload named(String word, WorkloadContext setup) {
    return all(setup).stream()
        .filter(load -> load.name().equals(word))
        .findFirst()
        .orElseGet(() -> new MixBench(word, setup));
  }

  /** Returns the options that affect a workload's results. */
  static List<OptionSpec> optionsOf(Workload load, RawOptions arguments) {
    return load.optionHolders().stream()
        .flatMap(holder -> arguments.declaredBy(holder).stream())
        .filter(option -> !load.unusedOptions.contains(option.longestName()))
        .toList();
  }
}

package io.mooring.bench;

import io.mooring.bench.options.Arguments;
import java.util.List;
import picocli.CommandLine.Model.OptionSpec;

/** All loads that there are. */
final class Workloads {

  private Workloads() {}

  /** Returns a new one of each load that has a name, in the order of the help. */
  static List<Workload> all(Setup setup) {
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

  /** Returns a new load for a word of the command line. What names none is taken for a mix. */
  static Workload named(String word, Setup setup) {
    return all(setup).stream()
        .filter(load -> load.name().equals(word))
        .findFirst()
        .orElseGet(() -> new MixBench(word, setup));
  }

  /** Returns the options on which the results of a load depend. */
  static List<OptionSpec> optionsOf(Workload load, Arguments arguments) {
    return load.optionHolders().stream()
        .flatMap(holder -> arguments.declaredBy(holder).stream())
        .filter(option -> !load.unusedOptions.contains(option.longestName()))
        .toList();
  }
}

package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Mix;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import io.mooring.bench.target.Disk;
import java.io.IOException;
import java.util.List;

/** One load of the command line, which becomes one section of the report. */
interface Workload {

  /** Prepares one target; for the first load, this follows directly behind the target's start. */
  void warmUp(Subject subject) throws IOException;

  /** Measures all targets in turn. */
  Section measure(List<Subject> subjects) throws IOException;

  /**
   * Finds a workload by its name.
   *
   * @throws IllegalArgumentException names what is wrong
   */
  static Workload named(
      String name, BenchOptions options, Connector connector, Disk disk, Progress progress) {

    KeySpace space = options.space();
    return switch (name) {
      case "restart" -> new RestartBench(options, progress);
      case "cold" -> new ColdBench(options, progress);
      case "fill" -> new FillBench(options, progress);
      case "failover" -> new FailoverBench(options, progress);
      case "catch-up" -> new CatchUpBench(options, connector, progress);
      case "purge" -> new PurgeBench(options, connector, progress);
      case "size" -> new SizeBench(options, progress);
      case "watch" -> new WatchBench(options, connector, disk, progress);
      case "register" -> new RegisterBench(options, connector, progress);
      case "registry" -> new RegistryBench(options, connector, progress);
      case QuietBench.NAME, QuietBench.WITH_FAULTS ->
          new QuietBench(name, options, connector, disk, progress);
      case "catalogue" -> new CatalogueBench(options, connector, progress);
      case ChecksBench.NAME -> new ChecksBench(options, connector, progress);
      case "eureka", "consul" -> new DialectBench(name, options, connector, progress);
      case EurekaFaultsBench.NAME -> new EurekaFaultsBench(options, connector, progress);
      case BenchOptions.REGISTRY_CALLS ->
          new MixBench(
              "Calls of a service registry", Mix.parse(name, space), options, disk, progress);
      default -> new MixBench(name, Mix.parse(name, space), options, disk, progress);
    };
  }

  /** Returns how many steps it shows for one target: usually a warm-up, and the rounds. */
  default int progressSteps(int rounds) {
    return 1 + rounds;
  }

  /** Returns the servers beside the targets that {@link #measure} has started itself. */
  default List<Report.TargetFacts> peers() {
    return List.of();
  }
}

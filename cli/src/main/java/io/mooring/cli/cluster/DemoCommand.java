package io.mooring.cli.cluster;

import io.mooring.api.os.Signals;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code mooring demo} command, which runs a {@link Demo} until it is stopped by a signal. */
@CommandLine.Command(
    name = "demo",
    customSynopsis = "mooring demo [OPTIONS] [-- FLAGS]",
    description = {
      "Run a demo cluster with sample services in a single process.",
      "",
      "Instances register and deregister, a health-checked database fails periodically, and jobs"
          + " compete for a lock. Without --storage-engine, each member uses a different engine"
          + " if the platform supports it. The client ports are 2379, 22379, 32379 and so on."
          + " If one is in use, the demo picks a free --port-offset."
          + " Press Ctrl-C to stop the cluster and delete its data."
    })
public final class DemoCommand implements Command {

  @Mixin private ClusterOptions options = new ClusterOptions();

  private int readReplicas;

  @Option(
      names = "--read-replicas",
      order = 4,
      paramLabel = "N",
      description = "Number of read replicas to start in addition to the members (default: 0)")
  void readReplicas(String text) {
    readReplicas =
        (int) OptionValues.number("read-replicas", text, 0, LocalCluster.MAX_MEMBERS - 1);
  }

  @Option(
      names = "--regions",
      order = 5,
      description =
          "Run two regions: the members in eu, and at least one read replica in us. Most sample"
              + " services have instances in both")
  private boolean regions;

  @Override
  public List<String> takeServerFlags(List<String> words) {
    return options.takeServerFlags(words);
  }

  @Override
  public int run(Invocation invocation) {
    Signals.exitWithStatusZero();
    Demo demo =
        Demo.start(
            options, regions ? Math.max(1, readReplicas) : readReplicas, regions, invocation.out());
    Runtime.getRuntime().addShutdownHook(new Thread(demo::exit, "shutdown"));
    return RUNNING;
  }
}

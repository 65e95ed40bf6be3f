package io.mooring.cli.cluster;

import io.mooring.api.os.Signals;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** The command {@code mooring demo}, which runs a {@link Demo} until a signal stops it. */
@CommandLine.Command(
    name = "demo",
    customSynopsis = "mooring demo [OPTIONS] [-- FLAGS]",
    description = {
      "Runs a cluster inside one process, with a service registry in use.",
      "",
      "Without --storage-engine, each member has another engine, as far as this platform has them."
          + " The services come and go, a checked database fails now and then, and jobs share a"
          + " lock. Clients connect to 2379, 22379, 32379 ..."
          + " Ctrl-C ends it and deletes its data."
    })
public final class DemoCommand implements Command {

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Override
  public List<String> takeServerFlags(List<String> words) {
    return options.takeServerFlags(words);
  }

  @Override
  public int run(Invocation invocation) {
    Signals.exitWithStatusZero();
    Demo demo = Demo.start(options, invocation.out());
    Runtime.getRuntime().addShutdownHook(new Thread(demo::exit, "shutdown"));
    return RUNNING;
  }
}

package io.mooring.cli.cluster;

import io.mooring.base.StartException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Values;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of {@code mooring cluster}. Each one ends, and the members keep running. */
@CommandLine.Command(
    name = "cluster",
    description = {
      "Runs a cluster on this machine for trying things out.",
      "",
      "Each member is a process of its own. Clients connect to 2379, 22379, 32379 ..., members to"
          + " 12380, 22380, 32380 ..."
    },
    subcommands = {
      ClusterCommand.Start.class,
      ClusterCommand.Status.class,
      ClusterCommand.Stop.class,
      ClusterCommand.Kill.class,
      ClusterCommand.Restart.class
    })
public final class ClusterCommand {

  /** A command for the cluster of a directory. */
  abstract static class Action implements Command {

    @Option(
        names = "--dir",
        order = 10,
        paramLabel = "DIRECTORY",
        description = "data and logs of all members [default.cluster]")
    private Path directory = LocalCluster.DEFAULT_DIRECTORY;

    Path directory() {
      return directory.toAbsolutePath().normalize();
    }
  }

  @CommandLine.Command(
      name = "start",
      customSynopsis = "mooring cluster start [OPTIONS] [-- FLAGS]",
      description = "Starts every member that does not run, and waits for a leader.")
  static final class Start extends Action {

    @Mixin private ClusterOptions options = new ClusterOptions();

    @Override
    public List<String> takeServerFlags(List<String> words) {
      return options.takeServerFlags(words);
    }

    @Override
    public int run(Invocation invocation) {
      LocalCluster wanted = options.cluster(directory());
      LocalCluster existing =
          LocalCluster.exists(directory()) ? LocalCluster.load(directory()) : null;
      LocalCluster cluster = existing == null ? wanted : continued(existing, wanted.flags());
      new ClusterControl(cluster, invocation).start(existing);
      return 0;
    }

    /** A cluster keeps its members and ports. Its flags may be replaced while it is stopped. */
    private LocalCluster continued(LocalCluster existing, List<String> flags) {
      String difference = options.difference(existing);
      if (difference != null) {
        throw new StartException(
            "cluster: %s holds one %s; stop it and delete that directory for another"
                .formatted(directory(), difference));
      }
      if (flags.isEmpty() || flags.equals(existing.flags())) {
        return existing;
      }
      if (!existing.running().isEmpty()) {
        throw new StartException(
            "cluster: the members run with the flags (%s), not (%s); first run: %s"
                .formatted(
                    String.join(" ", existing.flags()),
                    String.join(" ", flags),
                    existing.control("stop")));
      }
      return existing.withFlags(flags);
    }
  }

  /** A command for a cluster that exists. Scripts may pass it what they pass to start. */
  abstract static class OnExisting extends Action {

    @Option(
        names = {"--nodes", "--storage-engine", "--port-offset"},
        hidden = true)
    String ignored = "";

    @Parameters(index = "0..*", hidden = true)
    private List<String> arguments = new ArrayList<>();

    @Override
    public List<String> takeServerFlags(List<String> words) {
      return new ClusterOptions().takeServerFlags(words);
    }

    ClusterControl control(int expectedArguments, Invocation invocation) {
      ClusterOptions.refuseExtra(arguments, expectedArguments);
      return new ClusterControl(LocalCluster.load(directory()), invocation);
    }
  }

  @CommandLine.Command(
      name = "status",
      description = "Prints the state of each member; exits with 1 when one does not run.")
  static final class Status extends OnExisting {
    @Override
    public int run(Invocation invocation) {
      return control(0, invocation).status() ? 0 : 1;
    }
  }

  @CommandLine.Command(
      name = "stop",
      description = "Stops all members. Their data stays, and start goes on with it.")
  static final class Stop extends OnExisting {
    @Override
    public int run(Invocation invocation) {
      control(0, invocation).stop();
      return 0;
    }
  }

  /** A command for one member. */
  abstract static class OnMember extends OnExisting {

    int number;

    @Parameters(index = "0", paramLabel = "N", description = "the number of the member")
    void number(String text) {
      number = (int) Values.number("member", text, 1, LocalCluster.MAX_MEMBERS);
    }
  }

  @CommandLine.Command(name = "kill", description = "Kills member N, as a power cut would.")
  static final class Kill extends OnMember {
    @Override
    public int run(Invocation invocation) {
      control(1, invocation).kill(number);
      return 0;
    }
  }

  @CommandLine.Command(name = "restart", description = "Stops member N if it runs, and starts it.")
  static final class Restart extends OnMember {
    @Override
    public int run(Invocation invocation) {
      control(1, invocation).restart(number);
      return 0;
    }
  }
}

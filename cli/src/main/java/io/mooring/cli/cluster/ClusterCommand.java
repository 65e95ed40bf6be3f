package io.mooring.cli.cluster;

import io.mooring.base.StartupException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring cluster} commands. The members keep running after a command exits. */
@CommandLine.Command(
    name = "cluster",
    description = {
      "Run a local cluster for development and testing.",
      "",
      "Each member runs in its own process. The client ports are 2379, 22379, 32379 and so on,"
          + " and the peer ports are 12380, 22380, 32380 and so on."
    },
    subcommands = {
      ClusterCommand.Start.class,
      ClusterCommand.Status.class,
      ClusterCommand.Stop.class,
      ClusterCommand.Kill.class,
      ClusterCommand.Restart.class
    })
public final class ClusterCommand {

  /** A command that acts on the cluster in {@code --dir}. */
  abstract static class Action implements Command {

    @Option(
        names = "--dir",
        order = 10,
        paramLabel = "DIRECTORY",
        description = "Directory for the members' data and logs (default: default.cluster)")
    private Path directory = LocalCluster.DEFAULT_DIRECTORY;

    Path directory() {
      return directory.toAbsolutePath().normalize();
    }
  }

  @CommandLine.Command(
      name = "start",
      customSynopsis = "mooring cluster start [OPTIONS] [-- FLAGS]",
      description = {
        "Start all stopped members, and wait for a leader.",
        "",
        "Without --storage-engine, new members use the default engine and existing members keep"
            + " theirs."
      })
  static final class Start extends Action {

    @Mixin private ClusterOptions options = new ClusterOptions();

    @Override
    public List<String> takeServerFlags(List<String> words) {
      return options.takeServerFlags(words);
    }

    @Override
    public int run(Invocation invocation) {
      LocalCluster requested = options.cluster(directory());
      LocalCluster existing =
          LocalCluster.exists(directory()) ? LocalCluster.load(directory()) : null;
      LocalCluster cluster =
          existing == null ? requested : applyOptions(existing, requested.flags());
      new ClusterControl(cluster, invocation).start(existing);
      return 0;
    }

    /**
     * Applies the options to an existing cluster. Its size and ports are fixed. Flags and engines
     * can change only for stopped members.
     */
    private LocalCluster applyOptions(LocalCluster existing, List<String> flags) {
      checkSameSizeAndPorts(options, existing);
      LocalCluster cluster = existing;
      if (options.changesFlagsOf(existing)) {
        checkAllStopped(existing);
        cluster = existing.withFlags(flags);
      }
      for (LocalMember member : existing.members()) {
        String engine = options.engineOf(member);
        if (!engine.equals(member.engine()) && PidFile.findProcess(member) != null) {
          String restart = "restart %s --storage-engine %s".formatted(member.number(), engine);
          throw new StartupException(
              "cluster: %s is running with the %s engine; to change it, run: %s"
                  .formatted(member.name(), member.engine(), existing.clusterCommand(restart)));
        }
        cluster = cluster.withEngine(member.number(), engine);
      }
      return cluster;
    }

    private static void checkAllStopped(LocalCluster existing) {
      if (!existing.runningMembers().isEmpty()) {
        throw new StartupException(
            "cluster: the members are running with different flags; first run: "
                + existing.clusterCommand("stop"));
      }
    }
  }

  private static void checkSameSizeAndPorts(ClusterOptions options, LocalCluster existing) {
    String difference = options.describeMismatch(existing);
    if (difference != null) {
      throw new StartupException(
          ("cluster: %s contains a cluster %s; to create a different one, stop it and delete that"
                  + " directory")
              .formatted(existing.directory(), difference));
    }
  }

  /**
   * A command that acts on an existing cluster. It accepts the options of {@code start}, so that
   * scripts can pass the same ones to every command.
   */
  abstract static class ExistingClusterAction extends Action {

    final ClusterOptions options = new ClusterOptions();

    @Parameters(index = "0..*", hidden = true)
    private List<String> arguments = new ArrayList<>();

    @Option(
        names = {"--members", "--nodes"},
        hidden = true)
    void members(String text) {
      options.members(text);
    }

    @Option(names = "--port-offset", hidden = true)
    void portOffset(String text) {
      options.portOffset(text);
    }

    @Override
    public List<String> takeServerFlags(List<String> words) {
      return options.takeServerFlags(words);
    }

    LocalCluster load(int expectedArguments) {
      ClusterOptions.rejectExtraArguments(arguments, expectedArguments);
      return LocalCluster.load(directory());
    }
  }

  /**
   * A command that starts no member. It reports options that don't match the cluster as ignored.
   */
  abstract static class NonStartingAction extends ExistingClusterAction {

    @Option(names = "--storage-engine", hidden = true)
    void engines(String text) {
      options.engines(text);
    }

    ClusterControl control(int expectedArguments, Invocation invocation) {
      LocalCluster cluster = load(expectedArguments);
      String difference = options.describeMismatch(cluster);
      if (difference != null) {
        invocation.noteIgnored("--members or --port-offset", "this is a cluster " + difference);
      }
      if (cluster.members().stream().anyMatch(it -> !options.engineOf(it).equals(it.engine()))) {
        invocation.noteIgnored("--storage-engine", "only start and restart change the engine");
      }
      if (options.changesFlagsOf(cluster)) {
        invocation.noteIgnored("the text after --", "only start changes the flags");
      }
      return new ClusterControl(cluster, invocation);
    }
  }

  @CommandLine.Command(
      name = "status",
      description = "Show the state of each member. Exits with 1 if any member is stopped.")
  static final class Status extends NonStartingAction {
    @Override
    public int run(Invocation invocation) {
      return control(0, invocation).status() ? 0 : 1;
    }
  }

  @CommandLine.Command(
      name = "stop",
      description = "Stop all members. Their data is kept for the next start.")
  static final class Stop extends NonStartingAction {
    @Override
    public int run(Invocation invocation) {
      control(0, invocation).stop();
      return 0;
    }
  }

  /** A picocli mixin for the argument that selects one member. */
  static final class MemberArgument {

    int number;

    @Parameters(
        index = "0",
        paramLabel = "MEMBER",
        description = "Member name or number, such as infra2 or 2")
    void member(String text) {
      number =
          IntStream.rangeClosed(1, LocalCluster.MAX_MEMBERS)
              .filter(n -> text.matches("(" + LocalMember.NAME_PREFIX + "|0*)" + n))
              .findAny()
              .orElseThrow(() ->
                  UsageException.invalid(
                      "member", text, "must be a name or number from mooring cluster status"));
    }
  }

  @CommandLine.Command(name = "kill", description = "Kill a member to simulate a crash.")
  static final class Kill extends NonStartingAction {

    @Mixin private MemberArgument member = new MemberArgument();

    @Override
    public int run(Invocation invocation) {
      control(1, invocation).kill(member.number);
      return 0;
    }
  }

  @CommandLine.Command(
      name = "restart",
      description = "Restart a member, or start it if it is stopped.")
  static final class Restart extends ExistingClusterAction {

    @Mixin private MemberArgument member = new MemberArgument();

    @Option(
        names = "--storage-engine",
        order = 1,
        paramLabel = "ENGINE",
        description = "Convert the member's store to this engine")
    void engines(String text) {
      options.engines(text);
    }

    @Override
    public int run(Invocation invocation) {
      LocalCluster saved = load(1);
      checkSameSizeAndPorts(options, saved);
      if (options.changesFlagsOf(saved)) {
        throw new StartupException(
            ("cluster: all members share the same flags; to change them, run %s and then %s --"
                    + " FLAGS")
                .formatted(saved.clusterCommand("stop"), saved.clusterCommand("start")));
      }
      int number = member.number;
      LocalCluster cluster = saved.withEngine(number, options.engineOf(saved.member(number)));
      new ClusterControl(cluster, invocation).restart(number, saved);
      return 0;
    }
  }
}

package io.mooring.cli;

import io.mooring.api.error.Secrets;
import io.mooring.base.StartupException;
import io.mooring.cli.admin.AlarmCommand;
import io.mooring.cli.admin.CompactCommand;
import io.mooring.cli.admin.DefragCommand;
import io.mooring.cli.admin.InitCommand;
import io.mooring.cli.admin.MemberCommand;
import io.mooring.cli.admin.NamespaceCommand;
import io.mooring.cli.admin.RecoverCommand;
import io.mooring.cli.admin.VerifyCommand;
import io.mooring.cli.auth.AuthCommand;
import io.mooring.cli.auth.RoleCommand;
import io.mooring.cli.auth.UserCommand;
import io.mooring.cli.cert.CertCommand;
import io.mooring.cli.cluster.ClusterCommand;
import io.mooring.cli.cluster.DemoCommand;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.CommandParser;
import io.mooring.cli.command.GlobalOptions;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.importing.ImportCommand;
import io.mooring.cli.inspect.DuCommand;
import io.mooring.cli.inspect.HealthCommand;
import io.mooring.cli.inspect.QuotaCommand;
import io.mooring.cli.inspect.StatusCommand;
import io.mooring.cli.inspect.TopCommand;
import io.mooring.cli.keys.DelCommand;
import io.mooring.cli.keys.ElectCommand;
import io.mooring.cli.keys.GetCommand;
import io.mooring.cli.keys.LeaseCommand;
import io.mooring.cli.keys.LockCommand;
import io.mooring.cli.keys.LsCommand;
import io.mooring.cli.keys.PutCommand;
import io.mooring.cli.keys.TxnCommand;
import io.mooring.cli.keys.WatchCommand;
import io.mooring.cli.registry.DeregisterCommand;
import io.mooring.cli.registry.OverrideCommand;
import io.mooring.cli.registry.RegisterCommand;
import io.mooring.cli.registry.ServicesCommand;
import io.mooring.cli.revert.HistoryCommand;
import io.mooring.cli.revert.RevertCommand;
import io.mooring.cli.snapshot.SnapshotCommand;
import io.mooring.config.ConfigException;
import io.mooring.config.Suggestions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Lists and dispatches all subcommands except {@code start}. */
@CommandLine.Command(name = "mooring")
public final class Commands {

  /** One line of the help overview, for a single command or a few related ones. */
  private record Line(String summary, List<Class<?>> commands) {
    Line(String summary, Class<?>... commands) {
      this(summary, List.of(commands));
    }
  }

  private record Group(String title, List<Line> lines) {
    Group(String title, Line... lines) {
      this(title, List.of(lines));
    }
  }

  /** The commands in help overview order. The overview must fit in 48 lines of 80 columns. */
  private static final List<Group> GROUPS =
      List.of(
          new Group(
              "Local development",
              new Line("Run a demo cluster with sample services", DemoCommand.class),
              new Line("Start, stop and kill the members of a local cluster", ClusterCommand.class),
              new Line("Show and validate a member's configuration", ConfigCommand.class)),
          new Group(
              "Keys",
              new Line(
                  "Read, write, delete and list keys",
                  GetCommand.class,
                  PutCommand.class,
                  DelCommand.class,
                  LsCommand.class),
              new Line("Watch keys for changes", WatchCommand.class),
              new Line(
                  "List the versions of a key; undo changes",
                  HistoryCommand.class,
                  RevertCommand.class),
              new Line("Grant, renew and revoke leases", LeaseCommand.class),
              new Line(
                  "Run a transaction; hold a lock; elect a leader",
                  TxnCommand.class,
                  LockCommand.class,
                  ElectCommand.class)),
          new Group(
              "Service registry",
              new Line(
                  "List services and instances; delete a namespace",
                  ServicesCommand.class,
                  NamespaceCommand.class),
              new Line(
                  "Add or remove an instance with health checks",
                  RegisterCommand.class,
                  DeregisterCommand.class),
              new Line(
                  "Take an instance out of service, or put it back",
                  OverrideCommand.Drain.class,
                  OverrideCommand.Undrain.class),
              new Line("Change an instance's share of traffic", OverrideCommand.Weight.class)),
          new Group(
              "Operations",
              new Line(
                  "Show cluster status; check a member's health",
                  StatusCommand.class,
                  HealthCommand.class),
              new Line(
                  "Find busy clients and large prefixes; manage quotas",
                  TopCommand.class,
                  DuCommand.class,
                  QuotaCommand.class),
              new Line("Bootstrap a new cluster", InitCommand.class),
              new Line(
                  "Manage cluster membership; transfer leadership",
                  MemberCommand.class,
                  MemberCommand.MoveLeader.class),
              new Line(
                  "Manage alarms; compact history; reclaim disk space",
                  AlarmCommand.class,
                  CompactCommand.class,
                  DefragCommand.class),
              new Line("Save, verify and restore backups", SnapshotCommand.class),
              new Line("Check a stopped member's data for corruption", VerifyCommand.class),
              new Line("Recover from a permanent loss of quorum", RecoverCommand.class),
              new Line("Migrate a live etcd or Mooring cluster to a new one", ImportCommand.class)),
          new Group(
              "Security",
              new Line("Create and renew TLS certificates", CertCommand.class),
              new Line(
                  "Manage users, roles and authentication",
                  UserCommand.class,
                  RoleCommand.class,
                  AuthCommand.class)),
          new Group(
              "Tools",
              new Line("Benchmark storage engines, or compare with etcd", BenchCommand.class),
              new Line(
                  "Print the shell completion script for bash and zsh", CompletionCommand.class),
              new Line(
                  "Print version information; show help for a command",
                  VersionCommand.class,
                  HelpCommand.class)));

  /** The commands in the overview, plus the hidden ones for JVM training. */
  private static final List<Class<?>> ALL =
      Stream.<Class<?>>concat(
              GROUPS.stream()
                  .flatMap(group -> group.lines().stream())
                  .flatMap(line -> line.commands().stream()),
              Stream.of(TrainingCommand.class, ClientTrainingCommand.class))
          .toList();

  /**
   * Maps other tools' command names to ours. A spelling suggestion would mislead here, for example
   * by proposing {@code get} for {@code set}.
   */
  private static final Map<String, String> SYNONYMS =
      Map.of(
          "set", "put",
          "delete", "del",
          "rm", "del",
          "list", "ls",
          "log", "history",
          "undo", "revert",
          "rollback", "revert",
          "backup", "snapshot save",
          "restore", "snapshot restore");

  private Commands() {}

  /**
   * Parses a command line and runs its command. The command's exceptions propagate.
   *
   * @param words any global options, then the command name and its arguments
   * @return the result of {@link Command#run}
   */
  public static int run(List<String> words, Invocation invocation) {
    int commandIndex = GlobalOptions.firstIndexAfterOptions(words);
    String name = commandIndex < words.size() ? words.get(commandIndex) : "";
    if (name.equals("--help") || name.equals("-h")) {
      return run(List.of("help"), invocation);
    }
    if (name.isEmpty() || name.startsWith("-")) {
      throw UsageException.syntax(
          "expected a command after the global options; all other options go after the command"
              + " (see mooring help)");
    }
    CommandLine parser = model(name, Secrets.hasCredentialOption(words.subList(0, commandIndex)));
    Command command = CommandParser.parse(parser, words);
    for (String option : CommandParser.overriddenOptions(parser)) {
      invocation.noteIgnored("an earlier " + option, "the last one counts");
    }
    try {
      return invocation.host().run(command, invocation);
    } catch (StartupException e) {
      throw new StartupException(Hints.withRemedy(String.valueOf(e.getMessage())), e);
    }
  }

  /** Returns the text of {@code mooring --help}. */
  static String overview() {
    StringBuilder out = new StringBuilder();
    out.append(
        """
        Usage: mooring [start] [flags]                 Start a member
               mooring [global options] COMMAND ...    Run a command

        Mooring is a distributed key-value store built for service registries. It
        implements the etcd v3 API and stores its data in LMDB, RocksDB or memory.
        """);
    for (Group group : GROUPS) {
      out.append('\n').append(group.title()).append(":\n");
      for (Line line : group.lines()) {
        String names = String.join(", ", line.commands().stream().map(Commands::nameOf).toList());
        out.append("  %-24s%s".formatted(names, line.summary())).append('\n');
      }
    }
    out.append(
        """

        Run "mooring help COMMAND" for the options of a command.
        Run "mooring help start" for the flags of a member, such as --data-dir.
        Global options include --endpoints, --user, --certs-dir and --write-out.
        """);
    return out.toString();
  }

  /** Returns the picocli model of all commands. */
  static CommandLine model() {
    return CommandParser.model(new Commands(), ALL);
  }

  /**
   * Returns a picocli model that contains only the named command, which is much faster to build.
   *
   * @throws UsageException if there is no such command
   */
  static CommandLine model(String name) {
    return model(name, /* afterCredentials= */ false);
  }

  private static CommandLine model(String name, boolean afterCredentials) {
    for (Class<?> command : ALL) {
      List<String> aliases = List.of(command.getAnnotation(CommandLine.Command.class).aliases());
      if (nameOf(command).equals(name) || aliases.contains(name)) {
        return CommandParser.model(new Commands(), List.of(command));
      }
    }
    List<String> names =
        Stream.concat(Stream.of("start"), ALL.stream().map(Commands::nameOf)).toList();
    String synonym = SYNONYMS.get(name);
    String hint =
        synonym == null ? Suggestions.hint(name, names, "") : Suggestions.didYouMean(synonym);
    throw UsageException.invalid(
        "unknown command "
            + (afterCredentials ? Hints.NOT_SHOWN : ConfigException.quote(name))
            + hint
            + " (see mooring help)");
  }

  private static String nameOf(Class<?> command) {
    return command.getAnnotation(CommandLine.Command.class).name();
  }
}

package io.mooring.cli;

import io.mooring.cli.admin.AlarmCommand;
import io.mooring.cli.admin.CompactCommand;
import io.mooring.cli.admin.InitCommand;
import io.mooring.cli.admin.MemberCommand;
import io.mooring.cli.admin.RecoverCommand;
import io.mooring.cli.auth.AuthCommand;
import io.mooring.cli.auth.RoleCommand;
import io.mooring.cli.auth.UserCommand;
import io.mooring.cli.cert.CertCommand;
import io.mooring.cli.cluster.ClusterCommand;
import io.mooring.cli.cluster.DemoCommand;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Parser;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.importing.ImportCommand;
import io.mooring.cli.inspect.HealthCommand;
import io.mooring.cli.inspect.StatusCommand;
import io.mooring.cli.keys.DelCommand;
import io.mooring.cli.keys.GetCommand;
import io.mooring.cli.keys.LeaseCommand;
import io.mooring.cli.keys.PutCommand;
import io.mooring.cli.keys.WatchCommand;
import io.mooring.cli.registry.ControlCommand;
import io.mooring.cli.registry.DeregisterCommand;
import io.mooring.cli.registry.RegisterCommand;
import io.mooring.cli.registry.ServicesCommand;
import io.mooring.cli.revert.RevertCommand;
import io.mooring.cli.snapshot.SnapshotCommand;
import io.mooring.config.ConfigException;
import io.mooring.config.Nearest;
import java.util.List;
import picocli.CommandLine;

/** All commands beside the start of a member. */
@CommandLine.Command(
    name = "mooring",
    customSynopsis = {"mooring [start] [flags]", "       mooring COMMAND ..."},
    description = {
      "A strongly consistent, replicated key-value store with etcd's v3 API, built for service"
          + " registries. Vert.x event loops run the protocol, Raft and lease expiry. The storage"
          + " engine is LMDB, RocksDB or memory: --storage-engine chooses it, and bench compares"
          + " them.",
      "",
      "Without a command, or with start, this starts one member."
    },
    footer = "mooring help COMMAND explains a command, and mooring --help the flags of a member.")
public final class Commands {

  /** In the order of the help. */
  private static final List<Class<?>> ALL =
      List.of(
          GetCommand.class,
          PutCommand.class,
          DelCommand.class,
          WatchCommand.class,
          LeaseCommand.class,
          ServicesCommand.class,
          RegisterCommand.class,
          DeregisterCommand.class,
          ControlCommand.Drain.class,
          ControlCommand.Undrain.class,
          ControlCommand.Weight.class,
          StatusCommand.class,
          HealthCommand.class,
          InitCommand.class,
          MemberCommand.class,
          MemberCommand.MoveLeader.class,
          RecoverCommand.class,
          AlarmCommand.class,
          CompactCommand.class,
          DemoCommand.class,
          ClusterCommand.class,
          ConfigCommand.class,
          CertCommand.class,
          UserCommand.class,
          RoleCommand.class,
          AuthCommand.class,
          SnapshotCommand.class,
          RevertCommand.class,
          ImportCommand.class,
          BenchCommand.class,
          SimCommand.class,
          CompletionCommand.class,
          VersionCommand.class,
          HelpCommand.class,
          RehearseCommand.class);

  private Commands() {}

  /**
   * Parses a command line and runs its command.
   *
   * @param words begin with the name of the command
   * @return as {@link Command#run}, whose exceptions pass
   */
  public static int run(List<String> words, Invocation invocation) {
    CommandLine program = model(words.get(0));
    Command command = Parser.parse(program, words);
    for (String option : Parser.overriddenOptions(program)) {
      invocation.noteIgnored("an earlier " + option, "the last one counts");
    }
    return command.run(invocation);
  }

  /** Returns the model of the whole program. */
  static CommandLine model() {
    return Parser.model(new Commands(), ALL);
  }

  /**
   * Returns the model of a program with only one command, which is much quicker to build.
   *
   * @throws UsageException if there is no such command
   */
  static CommandLine model(String name) {
    for (Class<?> command : ALL) {
      List<String> aliases = List.of(command.getAnnotation(CommandLine.Command.class).aliases());
      if (nameOf(command).equals(name) || aliases.contains(name)) {
        return Parser.model(new Commands(), List.of(command));
      }
    }
    String hint = Nearest.hint(name, ALL.stream().map(Commands::nameOf).toList(), "");
    throw UsageException.invalid(
        "unknown command " + ConfigException.quote(name) + hint + " (see mooring help)");
  }

  private static String nameOf(Class<?> command) {
    return command.getAnnotation(CommandLine.Command.class).name();
  }
}

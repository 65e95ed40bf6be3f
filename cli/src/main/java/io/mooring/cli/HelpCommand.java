package io.mooring.cli;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.CommandParser;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** The {@code mooring help} command. */
@CommandLine.Command(name = "help", description = "List all commands, or show help for one.")
final class HelpCommand implements Command {

  @Parameters(
      paramLabel = "COMMAND",
      description = "Command name, such as cert or snapshot save; use start for a member's flags")
  private List<String> names = new ArrayList<>();

  @Override
  public int run(Invocation invocation) {
    if (names.isEmpty()) {
      invocation.out().print(Commands.overview());
      return 0;
    }
    if (names.equals(List.of("start"))) {
      invocation.out().print(ServerHelp.text());
      return 0;
    }
    CommandLine command = Commands.model(names.get(0));
    for (String name : names) {
      CommandLine next = command.getSubcommands().get(name);
      if (next == null) {
        throw UsageException.invalid(
            "help", name, "is not a subcommand of " + command.getCommandSpec().qualifiedName());
      }
      command = next;
      if (command.getCommand() instanceof BenchCommand bench) {
        command = bench.helpTopic(command, names); // the remaining names are workloads
        break;
      }
    }
    invocation.out().print(CommandParser.help(command));
    return 0;
  }
}

package io.mooring.cli;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.config.Flag;
import io.mooring.config.FlagCatalogue;
import java.util.List;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/** The {@code mooring completion} command. */
@CommandLine.Command(
    name = "completion",
    description = {
      "Print the shell completion script for bash and zsh.",
      "",
      "To enable completion, add this line to ~/.bashrc or ~/.zshrc:",
      "",
      "  source <(mooring completion)"
    })
final class CompletionCommand implements Command {

  @Parameters(
      arity = "0..1",
      paramLabel = "SHELL",
      description = "bash or zsh (the script is the same for both)")
  private String shell = "bash";

  @Override
  public int run(Invocation invocation) {
    if (!List.of("bash", "zsh").contains(shell)) {
      throw UsageException.invalid("completion", shell, "must be bash or zsh");
    }
    CommandLine root = Commands.model().addSubcommand("start", CommandSpec.create());
    addUnparsedOptions(root);
    invocation.out().print(AutoComplete.bash("mooring", root));
    return 0;
  }

  /** Adds the options that picocli does not parse: {@code --help} and the server flags. */
  private static void addUnparsedOptions(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    spec.addOption(OptionSpec.builder("--help").build());
    if (spec.qualifiedName().matches("mooring( start| config show| config check)?")) {
      for (Flag flag : FlagCatalogue.instance().all()) {
        if (flag.treatment() == Flag.Treatment.SUPPORTED) {
          Class<?> type = flag.kind() == Flag.Kind.SWITCH ? boolean.class : String.class;
          spec.addOption(OptionSpec.builder("--" + flag.name()).type(type).build());
        }
      }
    }
    command.getSubcommands().values().stream()
        .distinct()
        .forEach(CompletionCommand::addUnparsedOptions);
  }
}

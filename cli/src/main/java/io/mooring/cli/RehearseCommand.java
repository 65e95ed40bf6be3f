package io.mooring.cli;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.process.StartTraining;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** The {@link StartTraining} as a command. Only the launcher and the packages have a use for it. */
@CommandLine.Command(
    name = "rehearse",
    hidden = true,
    exitCodeOnInvalidInput = 1,
    description = "Shows the JVM what the program does, so that it can prepare later starts.")
final class RehearseCommand implements Command {

  @Parameters(
      index = "0",
      paramLabel = "DIRECTORY",
      description = "absent or empty; the caller deletes it afterwards")
  private Path directory = Path.of("");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "SECONDS",
      description = "how long a cluster works under load [0]")
  private int loadSeconds;

  @Override
  public int run(Invocation invocation) {
    StartTraining.run(directory, loadSeconds, invocation.err());
    return 0;
  }
}

package io.mooring.cli;

import io.mooring.base.Check;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.process.JvmTraining;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** Runs {@link JvmTraining}. This hidden command is only for the launcher and for packaging. */
@CommandLine.Command(
    name = "rehearse",
    hidden = true,
    exitCodeOnInvalidInput = 1,
    description = "Train the JVM for faster startup.")
final class TrainingCommand implements Command {

  /** A JVM is slow while it records, and may have the lowest priority or an emulated CPU. */
  static final String TIMEOUT = "--command-timeout=2m";

  private static final List<String> CLIENT_COMMANDS =
      List.of(
          "put a b",
          "get a -w json",
          "get a --prefix",
          "watch a --rev 1 --max-events 1",
          "del a",
          "services",
          "status");

  @Parameters(
      index = "0",
      paramLabel = "DIRECTORY",
      description = "Missing or empty directory, which the caller deletes afterward")
  private Path directory = Path.of("");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "SECONDS",
      description = "Seconds to run a cluster under load (default: 0)")
  private int loadSeconds;

  @Parameters(
      index = "2..*",
      paramLabel = "JAVA",
      description = "Command line of a second JVM, which is trained for client commands only")
  private List<String> clientJvm = new ArrayList<>();

  @Override
  public int run(Invocation invocation) {
    JvmTraining.run(
        directory, loadSeconds, clientJvm, url -> runCommands(url, invocation), invocation.err());
    return 0;
  }

  /** Includes commands in the server's archive, which long-running commands use. */
  private static void runCommands(String url, Invocation outer) {
    PrintStream nullOutput = new PrintStream(OutputStream.nullOutputStream());
    Invocation quiet =
        new Invocation(
            outer.in(), nullOutput, nullOutput, Map.of(), outer.clock(), new Invocation.Host() {});
    for (String line : CLIENT_COMMANDS) {
      String command = line + " " + TIMEOUT + " --endpoints " + url;
      int exitCode = Commands.run(List.of(command.split(" ", -1)), quiet);
      Check.that(exitCode == 0, "a JVM training command failed", exitCode);
    }
    Commands.run(List.of("completion"), quiet); // builds the models of all commands
    Commands.run(List.of("help", "get"), quiet);
  }
}

package io.mooring.cli;

import io.mooring.api.os.Signals;
import io.mooring.base.Check;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.process.JvmTraining;
import io.mooring.config.CommandLineParser;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/**
 * The workload for the class archive of short commands. {@link JvmTraining} runs it in a JVM that
 * contains no member, because the JVM loads every class in an archive at startup.
 */
@CommandLine.Command(
    name = JvmTraining.CLIENT_COMMAND,
    hidden = true,
    exitCodeOnInvalidInput = 1,
    description = "Train the JVM for faster client commands.")
final class ClientTrainingCommand implements Command {

  private static final List<String> LOCAL = List.of("version", "help", "help get", "help start");

  private static final List<String> PLAINTEXT =
      List.of(
          "put a b",
          "put b c --ttl 60",
          "get a",
          "get a --prefix -w json",
          "ls",
          "history a",
          "del a",
          "lease grant 60",
          "lease list",
          "register db tcp://127.0.0.1:1 --id a",
          "services",
          "services db",
          "drain db a",
          "deregister db a",
          "status",
          "member list",
          "alarm list",
          "lock a -- /bin/sh -c :",
          "user add root --new-user-password secret",
          "auth enable");

  private static final List<String> SECURE =
      List.of("get b", "services", "status", "user list", "role list");

  @Parameters(index = "0", paramLabel = "HTTP_URL", description = "Client URL of a new member")
  private String httpUrl = "";

  @Parameters(index = "1", paramLabel = "HTTPS_URL", description = "The member's TLS client URL")
  private String httpsUrl = "";

  @Parameters(index = "2", paramLabel = "DIRECTORY", description = "The member's certificates")
  private String certificates = "";

  @Override
  public int run(Invocation invocation) {
    PrintStream nullOutput = new PrintStream(OutputStream.nullOutputStream());
    Invocation quiet =
        new Invocation(
            invocation.in(),
            nullOutput,
            invocation.err(),
            Map.of(),
            invocation.clock(),
            invocation.host());
    // The server's parser handles "mooring --version" and "mooring --help".
    var _ = CommandLineParser.parse(new String[] {"--version"});
    var _ = invocation.host().defaultEndpoints();
    Signals.prepareToSend(); // as "mooring lock" does under the launcher
    run(LOCAL, quiet);
    run(PLAINTEXT, quiet, TrainingCommand.TIMEOUT, "--endpoints", httpUrl);
    run(
        SECURE,
        quiet,
        TrainingCommand.TIMEOUT,
        "--endpoints",
        httpsUrl,
        "--certs-dir",
        certificates,
        "--user=root:secret");
    return 0;
  }

  private static void run(List<String> lines, Invocation invocation, String... globalOptions) {
    for (String line : lines) {
      List<String> words = new ArrayList<>(List.of(globalOptions));
      words.addAll(List.of(line.split(" ", -1)));
      int exitCode = Commands.run(words, invocation);
      Check.that(exitCode == 0, "a JVM training command failed: " + line, exitCode);
    }
  }
}

package io.mooring.server;

import io.mooring.api.error.Secrets;
import io.mooring.api.os.Signals;
import io.mooring.base.StartupException;
import io.mooring.cli.Commands;
import io.mooring.cli.cluster.LocalCluster;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.GlobalOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.keys.LauncherJob;
import io.mooring.cli.plugin.Plugins;
import io.mooring.cli.process.CommandProcess;
import io.mooring.cli.process.JdkSettings;
import io.mooring.cli.process.LogSettingsWatcher;
import io.mooring.cli.process.Logging;
import io.mooring.cli.process.MemberProcess;
import io.mooring.cli.process.NativeLibraries;
import io.mooring.cli.process.ProgramInfo;
import io.mooring.cli.process.StartupClock;
import io.mooring.config.CommandLineParser;
import io.mooring.config.CommandLineParser.Parsed;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The entry point, which either starts a member or runs one of the {@link Commands}. */
public final class Main {

  private static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);
  private static final PrintStream ERR = new PrintStream(System.err, true, StandardCharsets.UTF_8);

  private Main() {}

  /** Runs the program. A member runs until it receives a signal or has a fatal error. */
  public static void main(String[] args) {
    boolean startsMember = GlobalOptions.startsMember(List.of(args));
    if (startsMember) {
      // Must come first: until this call, a SIGTERM makes the process exit with 143.
      Signals.exitWithStatusZero();
    }
    StartupClock.begin();
    JdkSettings.apply();
    int exitCode = run(startsMember, args);
    if (exitCode != Command.RUNNING) {
      OUT.flush();
      ERR.flush();
      // Halt, because a failed startup may leave threads that would keep the process alive.
      Runtime.getRuntime().halt(exitCode);
    }
  }

  /** Returns an exit code, or {@link Command#RUNNING}. */
  private static int run(boolean startsMember, String[] args) {
    try {
      if (Boolean.getBoolean("mooring.lockHelper")) {
        LauncherJob.runHelper(List.of(args), System.in, OUT);
        return 0;
      }
      if (System.getenv(LauncherJob.DIRECTORY_VARIABLE) != null) {
        LauncherJob.checkThreadLimit();
      }
      return startsMember ? runMember(args) : runCommand(args);
    } catch (UsageException e) {
      return fail(e, e.exitCode());
    } catch (ConfigException e) {
      return fail(e, e.exitCode());
    } catch (StartupException e) {
      return fail(e, 1);
    }
  }

  private static int fail(RuntimeException failure, int exitCode) {
    ERR.println(
        "mooring: "
            + SafeText.message(Secrets.hideInMessage(String.valueOf(failure.getMessage()))));
    return exitCode;
  }

  private static int runCommand(String... args) {
    CommandProcess host = new CommandProcess(() -> LocalCluster.defaultEndpoints(Path.of("")));
    Invocation invocation =
        new Invocation(System.in, OUT, ERR, System.getenv(), Clock.systemUTC(), host);
    return Commands.run(List.of(args), invocation);
  }

  /**
   * Handles a member's command line. Server flags have their own parser, so that startup does not
   * load picocli.
   */
  private static int runMember(String[] rawArgs) {
    String[] args = GlobalOptions.moveStartToFront(List.of(rawArgs)).toArray(new String[0]);
    Parsed parsed = CommandLineParser.parse(args);
    return switch (parsed.action()) {
      case HELP -> args[0].equals("start") ? runCommand("help", "start") : runCommand("help");
      case VERSION -> {
        OUT.print(ProgramInfo.versions());
        yield 0;
      }
      case START -> start(parsed);
    };
  }

  private static int start(Parsed parsed) {
    Set<String> engines = ProgramInfo.engineNames();
    Settings settings = Settings.resolve(parsed.flags(), System.getenv());
    NodeConfig config = NodeConfig.read(settings, engines);
    Plugins.engines().configure(config); // validates the engine options
    List<String> notes = new ArrayList<>(parsed.notes());
    notes.addAll(settings.notes());
    try (NativeLibraries unpacked = NativeLibraries.createExtractDirectory(config.dataDir())) {
      MemberProcess.run(config, notes, ERR);
    }
    Path file = settings.configFile();
    if (file != null) {
      new LogSettingsWatcher(
              file,
              config.logs(),
              () ->
                  NodeConfig.read(Settings.resolve(parsed.flags(), System.getenv()), engines)
                      .logs(),
              Logging::setLevel)
          .start();
    }
    return Command.RUNNING;
  }
}

package io.mooring.server;

import io.mooring.base.Check;
import io.mooring.base.StartException;
import io.mooring.base.Version;
import io.mooring.bench.BenchCommand;
import io.mooring.cli.CertCommand;
import io.mooring.cli.ClusterCommand;
import io.mooring.cli.ClusterHelp;
import io.mooring.cli.ConfigCommand;
import io.mooring.cli.Demo;
import io.mooring.cli.HealthCommand;
import io.mooring.cli.Help;
import io.mooring.cli.ImportCommand;
import io.mooring.cli.SnapshotCommand;
import io.mooring.cli.WhoCanCommand;
import io.mooring.cli.process.JdkSettings;
import io.mooring.cli.process.LogSettingsWatcher;
import io.mooring.cli.process.Logging;
import io.mooring.cli.process.MemberProcess;
import io.mooring.cli.process.NativeLibraries;
import io.mooring.cli.process.StartClock;
import io.mooring.cli.process.StartTraining;
import io.mooring.config.CommandLineParser;
import io.mooring.config.CommandLineParser.Parsed;
import io.mooring.config.ConfigException;
import io.mooring.config.Flag;
import io.mooring.config.FlagCatalogue;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.datadir.Engines;
import io.mooring.sim.cluster.SimCommand;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import sun.misc.Signal;

/** The program. It runs a member, or one of the commands of the package {@code local}. */
public final class Main {

  private static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);
  private static final PrintStream ERR = new PrintStream(System.err, true, StandardCharsets.UTF_8);

  /** Result of a command that goes on after the main thread has ended. */
  private static final int RUNNING = -1;

  private Main() {}

  /** Runs the program. A member stops at a signal or after a failure that it cannot survive. */
  public static void main(String[] args) {
    StartClock.begin();
    JdkSettings.apply();
    int exitCode = run(args);
    if (exitCode != RUNNING) {
      OUT.flush();
      ERR.flush();
      // A failed start may leave threads, which would keep the process alive.
      Runtime.getRuntime().halt(exitCode);
    }
  }

  /** Returns an exit code, or {@link #RUNNING}. */
  private static int run(String[] args) {
    try {
      Command command = args.length == 0 ? null : command(args[0]);
      if (command == null) {
        return server(args);
      }
      try (NativeLibraries unpacked = NativeLibraries.unpackPrivately(Path.of(""))) {
        return command.run(List.of(args).subList(1, args.length));
      }
    } catch (ConfigException e) {
      ERR.println("mooring: " + e.getMessage());
      return e.exitCode();
    } catch (StartException e) {
      ERR.println("mooring: " + e.getMessage());
      return 1;
    }
  }

  /** A command other than the start of a member. */
  private interface Command {
    /** Returns an exit code, or {@link #RUNNING}. */
    int run(List<String> arguments);
  }

  private static @Nullable Command command(String name) {
    return switch (name) {
      case StartTraining.COMMAND -> Main::train;
      case "cluster" -> Main::cluster;
      case "demo" -> Main::demo;
      case "bench" -> Main::bench;
      case "cert" -> Main::cert;
      case "auth" -> Main::auth;
      case "config" -> Main::config;
      case "health" -> Main::health;
      case "import" -> Main::importing;
      case "sim" -> Main::simulation;
      case "snapshot" -> Main::snapshot;
      default -> null;
    };
  }

  private static int server(String[] args) {
    Parsed parsed = CommandLineParser.parse(args);
    return switch (parsed.action()) {
      case HELP -> print(Help.text());
      case VERSION -> print(versions());
      case START -> start(parsed);
    };
  }

  private static int start(Parsed parsed) {
    endWithStatusZeroOnSignals();
    Engines engines = Engines.find();
    Settings settings = Settings.resolve(parsed.flags(), System.getenv());
    NodeConfig config = NodeConfig.read(settings, engines.names());
    List<String> notes = new ArrayList<>(parsed.notes());
    notes.addAll(settings.notes());
    try (NativeLibraries unpacked = NativeLibraries.unpackPrivately(config.dataDir())) {
      MemberProcess.run(config, notes, ERR);
    }
    Path file = settings.configFile();
    if (file != null) {
      new LogSettingsWatcher(
              file,
              config.logs(),
              () ->
                  NodeConfig.read(
                          Settings.resolve(parsed.flags(), System.getenv()), engines.names())
                      .logs(),
              Logging::setLevel)
          .start();
    }
    return RUNNING;
  }

  private static int train(List<String> arguments) {
    if (arguments.isEmpty()) {
      throw new StartException(StartTraining.COMMAND + " needs a directory");
    }
    StartTraining.run(arguments, ERR);
    return 0;
  }

  private static int cluster(List<String> arguments) {
    if (asksForHelp(arguments)) {
      return print(ClusterHelp.cluster(defaultEngine()));
    }
    return ClusterCommand.run(
        arguments, Engines.find().names(), defaultEngine(), javaCommand(), OUT);
  }

  private static int demo(List<String> arguments) {
    if (asksForHelp(arguments)) {
      return print(ClusterHelp.demo(defaultEngine()));
    }
    endWithStatusZeroOnSignals();
    Demo demo =
        Demo.start(
            arguments,
            Engines.find().names(),
            defaultEngine(),
            config -> Logging.install(config.logs()),
            OUT);
    Runtime.getRuntime().addShutdownHook(new Thread(demo::close, "shutdown"));
    return RUNNING;
  }

  private static int bench(List<String> arguments) {
    List<String> engines = List.copyOf(Engines.find().names());
    return BenchCommand.run(
        arguments, new BenchCommand.Program(engines, javaCommand(), Version.MOORING), OUT, ERR);
  }

  private static int cert(List<String> arguments) {
    return asksForHelp(arguments)
        ? print(CertCommand.HELP)
        : CertCommand.run(arguments, Instant.now(), OUT);
  }

  private static int auth(List<String> arguments) {
    return asksForHelp(arguments)
        ? print(WhoCanCommand.HELP)
        : WhoCanCommand.run(arguments, System.getenv(), OUT);
  }

  private static int config(List<String> arguments) {
    return asksForHelp(arguments)
        ? print(ConfigCommand.HELP)
        : ConfigCommand.run(arguments, System.getenv(), Engines.find().names(), OUT);
  }

  private static int health(List<String> arguments) {
    return asksForHelp(arguments) ? print(HealthCommand.HELP) : HealthCommand.run(arguments, OUT);
  }

  private static int importing(List<String> arguments) {
    if (asksForHelp(arguments)) {
      return print(ImportCommand.HELP);
    }
    AtomicBoolean switching = new AtomicBoolean();
    // A shell starts the background jobs of a script without INT, so TERM means the same.
    for (String name : List.of("INT", "TERM")) {
      handle(
          name,
          () -> {
            if (switching.getAndSet(true)) {
              Runtime.getRuntime().halt(ImportCommand.GIVEN_UP);
            }
            OUT.println(ImportCommand.SWITCHING);
          });
    }
    return ImportCommand.run(arguments, System.getenv(), switching::get, OUT);
  }

  private static int simulation(List<String> arguments) {
    if (asksForHelp(arguments)) {
      return print(SimCommand.HELP);
    }
    Logging.silence(); // the simulated members log thousands of faults
    return SimCommand.run(arguments, OUT);
  }

  private static int snapshot(List<String> arguments) {
    return asksForHelp(arguments)
        ? print(SnapshotCommand.HELP)
        : SnapshotCommand.run(arguments, Engines.find().names(), OUT, ERR);
  }

  private static boolean asksForHelp(List<String> arguments) {
    return arguments.contains("--help") || arguments.contains("-h");
  }

  /**
   * Lets signals that stop the process end it with status 0. The JVM itself ends with 128 and the
   * number of the signal, such as 143; systemd takes that for a failure, sends its alerts and may
   * start the service again. Shutdown hooks run in both cases.
   */
  private static void endWithStatusZeroOnSignals() {
    for (String name : List.of("TERM", "INT", "HUP")) {
      handle(name, () -> System.exit(0));
    }
  }

  @SuppressWarnings("sunapi") // jdk.unsupported has the only way to handle a signal
  private static void handle(String name, Runnable action) {
    try {
      Signal.handle(new Signal(name), signal -> action.run());
    } catch (IllegalArgumentException e) {
      // With -Xrs the JVM handles no signals: they end the process at once.
    }
  }

  private static String defaultEngine() {
    Flag flag = FlagCatalogue.instance().find("storage-engine");
    return Check.present(flag, "no flag storage-engine").defaultValue();
  }

  /** Returns the command that starts this program again, with the same JVM and options. */
  private static List<String> javaCommand() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
    return command;
  }

  private static int print(String text) {
    OUT.print(text);
    return 0;
  }

  private static String versions() {
    return """
    Mooring Version: %s
    etcd Version: %s
    Storage engines: %s
    Java Version: %s
    OS/Arch: %s/%s
    """
        .formatted(
            Version.MOORING,
            Version.ETCD,
            String.join(", ", Engines.find().names()),
            System.getProperty("java.version"),
            System.getProperty("os.name").toLowerCase(Locale.ROOT),
            System.getProperty("os.arch"));
  }
}

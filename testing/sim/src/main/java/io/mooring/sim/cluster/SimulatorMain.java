package io.mooring.sim.cluster;

import java.io.IOException;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The command line of a {@link Simulation}. The script {@code testing/sim/run} starts it. */
@Command(
    name = "testing/sim/run",
    sortOptions = false,
    description = {
      "Run a deterministic fault simulation and check Mooring's guarantees.",
      "",
      "A seed determines the whole run, so the same seed reproduces it exactly. The command"
          + " prints one line per seed. At the first violation, it prints the guarantee and the"
          + " preceding events, and exits with 1.",
      ""
    })
final class SimulatorMain {

  private static final long MAX_RANDOM_SEED = 1_000_000_000;

  /** Differs from 1, which means that a guarantee was violated. */
  private static final int USAGE_EXIT_CODE = 2;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed of the first run; later runs increment it (default: random)")
  long firstSeed = Math.floorMod(System.nanoTime() / 1_000, MAX_RANDOM_SEED);

  @Option(names = "--seeds", paramLabel = "K", description = "Number of runs")
  long seeds = Long.MAX_VALUE;

  @Option(
      names = "--minutes",
      paramLabel = "M",
      description =
          "Start no new run after this many minutes (default: 1, or unlimited with --seeds)")
  @Nullable Long minutes;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "Simulated seconds of fault injection per run (default: 15)")
  int seconds = 15;

  @Option(
      names = {"--storage-engine", "--engine"},
      paramLabel = "NAME",
      description =
          "Storage engine: memory, lmdb or rocksdb. The last two run on simulated storage,"
              + " without their native code (default: chosen by the seed)")
  @Nullable String engine;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  boolean help;

  public static void main(String[] args) throws IOException {
    System.exit(run(System.out, System.err, args));
  }

  /** Runs the simulation that the arguments describe, and returns the exit code. */
  static int run(PrintStream out, PrintStream err, String... args) throws IOException {
    SimulatorMain options = new SimulatorMain();
    CommandLine parser = new CommandLine(options);
    try {
      parser.parseArgs(args);
      options.validate(parser);
    } catch (ParameterException e) {
      err.println(e.getMessage() + "; see testing/sim/run --help");
      return USAGE_EXIT_CODE;
    }
    if (options.help) {
      parser.usage(out);
      return 0;
    }
    return new Simulation(out, options.seconds, options.engine)
        .run(options.firstSeed, options.seeds, options.limitNs());
  }

  private void validate(CommandLine parser) {
    if (firstSeed < 0) {
      throw new ParameterException(parser, "--seed must not be negative");
    }
    if (seeds < 1 || seconds < 1 || (minutes != null && minutes < 1)) {
      throw new ParameterException(parser, "--seeds, --minutes and --seconds must be positive");
    }
    if (engine != null && !Simulation.engines().contains(engine)) {
      throw new ParameterException(parser, "--storage-engine must be memory, lmdb or rocksdb");
    }
  }

  private long limitNs() {
    if (minutes != null) {
      return TimeUnit.MINUTES.toNanos(minutes);
    }
    return seeds == Long.MAX_VALUE ? TimeUnit.MINUTES.toNanos(1) : Long.MAX_VALUE;
  }
}

package io.mooring.cli;

import io.mooring.base.StartupException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.sim.cluster.Simulation;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** Runs a {@link Simulation}. This hidden command is for Mooring's developers. */
@CommandLine.Command(
    name = "sim",
    hidden = true,
    description = {
      "Run a deterministic fault simulation and check Mooring's guarantees.",
      "",
      "Simulates clusters of 3 to 7 members on a single thread, using the real member code with"
          + " simulated clocks, disks, networks and clients. The faults include crashes, power"
          + " loss, pauses, network partitions, and disks that hang or fail. Every response that"
          + " a client received is then checked against docs/reference/guarantees.md.",
      "",
      "A seed determines the whole run, so the same seed reproduces it exactly. The command"
          + " prints one line per seed. At the first violation, it prints the guarantee and the"
          + " preceding events, and exits with 1."
    })
final class SimCommand implements Command {

  private static final long MAX_RANDOM_SEED = 1_000_000_000;

  private long firstSeed = Math.floorMod(System.nanoTime() / 1_000, MAX_RANDOM_SEED);
  private long seeds = Long.MAX_VALUE;
  private @Nullable Long minutes;
  private long seconds = 15;
  private @Nullable String engine;

  @Option(
      names = "--seed",
      order = 1,
      paramLabel = "N",
      description = "Seed of the first run; later runs increment it (default: random)")
  void seed(String text) {
    firstSeed = parseNumber("seed", text, 0);
  }

  @Option(names = "--seeds", order = 2, paramLabel = "K", description = "Number of runs")
  void seeds(String text) {
    seeds = parseNumber("seeds", text, 1);
  }

  @Option(
      names = "--minutes",
      order = 3,
      paramLabel = "M",
      description =
          "Start no new run after this many minutes (default: 1, or unlimited with --seeds)")
  void minutes(String text) {
    minutes = parseNumber("minutes", text, 1);
  }

  @Option(
      names = "--seconds",
      order = 4,
      paramLabel = "S",
      description = "Simulated seconds of fault injection per run (default: 15)")
  void seconds(String text) {
    seconds = parseNumber("seconds", text, 1);
  }

  @Option(
      names = {"--storage-engine", "--engine"},
      order = 5,
      paramLabel = "NAME",
      description =
          "Storage engine: memory, lmdb or rocksdb. The last two run on simulated storage,"
              + " without their native code (default: chosen by the seed)")
  void engine(String name) {
    if (!Simulation.engines().contains(name)) {
      throw UsageException.syntax("sim: --storage-engine must be memory, lmdb or rocksdb");
    }
    engine = name;
  }

  /**
   * Parses a number. An invalid value exits with 2, because 1 means that a guarantee was violated.
   */
  private static long parseNumber(String name, String text, long min) {
    // At most 18 digits, so that the seed plus the number of runs cannot overflow.
    if (!text.matches("\\d{1,18}") || Long.parseLong(text) < min) {
      throw UsageException.syntax("sim: --" + name + " must be a positive number");
    }
    return Long.parseLong(text);
  }

  @Override
  public int run(Invocation invocation) {
    invocation.host().disableLogging(); // the simulated members log thousands of faults
    long limitMinutes = minutes != null ? minutes : seeds == Long.MAX_VALUE ? 1 : Long.MAX_VALUE;
    try {
      return new Simulation(invocation.out(), seconds, engine)
          .run(firstSeed, seeds, TimeUnit.MINUTES.toNanos(limitMinutes));
    } catch (IOException e) {
      throw new StartupException("sim: cannot create a temporary directory: " + e.getMessage());
    }
  }
}

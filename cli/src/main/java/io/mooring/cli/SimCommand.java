package io.mooring.cli;

import io.mooring.base.StartException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.sim.cluster.Simulation;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The command {@code mooring sim}, which runs a {@link Simulation}. */
@CommandLine.Command(
    name = "sim",
    description = {
      "Looks for broken guarantees in simulated clusters under faults.",
      "",
      "It simulates clusters of 3 to 7 members on one thread, with the real code of the members and"
          + " simulated clocks, disks, networks and clients. Members crash, lose their power,"
          + " pause, are cut off, and have disks that hang or fail. At the end every answer that a"
          + " client got is checked against docs/reference/guarantees.md.",
      "",
      "Everything that happens follows from a number, the seed, so a seed repeats its run exactly."
          + " The command prints one line for each seed. It ends at the first one that breaks a"
          + " guarantee: then it prints which, and what happened before, and its exit code is 1."
    })
final class SimCommand implements Command {

  private static final long MAX_RANDOM_SEED = 1_000_000_000;

  private long first = Math.floorMod(System.nanoTime() / 1_000, MAX_RANDOM_SEED);
  private long seeds = Long.MAX_VALUE;
  private @Nullable Long minutes;
  private long seconds = 15;
  private @Nullable String engine;

  @Option(
      names = "--seed",
      order = 1,
      paramLabel = "N",
      description = "the first seed; the next runs take the next ones [a random one]")
  void seed(String text) {
    first = number("seed", text, 0);
  }

  @Option(names = "--seeds", order = 2, paramLabel = "K", description = "number of runs")
  void seeds(String text) {
    seeds = number("seeds", text, 1);
  }

  @Option(
      names = "--minutes",
      order = 3,
      paramLabel = "M",
      description = "starts no further run after this time [1, unless --seeds is given]")
  void minutes(String text) {
    minutes = number("minutes", text, 1);
  }

  @Option(
      names = "--seconds",
      order = 4,
      paramLabel = "S",
      description = "simulated time in which faults occur in each run [15]")
  void seconds(String text) {
    seconds = number("seconds", text, 1);
  }

  @Option(
      names = {"--storage-engine", "--engine"},
      order = 5,
      paramLabel = "NAME",
      description =
          "the storage engine: memory, lmdb or rocksdb. The last two run on a simulated store,"
              + " without their native code [each seed chooses]")
  void engine(String name) {
    if (!Simulation.engines().contains(name)) {
      throw UsageException.syntax("sim: --storage-engine must be memory, lmdb or rocksdb");
    }
    engine = name;
  }

  /** A wrong value has exit code 2 here, since 1 says that a guarantee is broken. */
  private static long number(String name, String text, long min) {
    // Up to 18 digits, so that no sum of a seed and a number of runs overflows.
    if (!text.matches("\\d{1,18}") || Long.parseLong(text) < min) {
      throw UsageException.syntax("sim: --" + name + " needs a positive number");
    }
    return Long.parseLong(text);
  }

  @Override
  public int run(Invocation invocation) {
    invocation.host().silenceLog(); // the simulated members log thousands of faults
    long limit = minutes != null ? minutes : seeds == Long.MAX_VALUE ? 1 : Long.MAX_VALUE;
    try {
      return new Simulation(invocation.out(), seconds, engine)
          .run(first, seeds, TimeUnit.MINUTES.toNanos(limit));
    } catch (IOException e) {
      throw new StartException("sim: no directory for temporary files: " + e.getMessage());
    }
  }
}

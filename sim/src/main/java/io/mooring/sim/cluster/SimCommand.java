package io.mooring.sim.cluster;

import io.mooring.check.Report;
import io.mooring.config.ConfigException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The command {@code mooring sim}. It simulates one cluster after another, each from the next seed,
 * and prints one line for each, or the end of the trace of the first one that breaks a promise.
 */
public final class SimCommand {

  /** The text of {@code mooring sim --help}. */
  public static final String HELP =
      """
      Usage: mooring sim [options]

      Simulates clusters of 3 to 7 members on one thread, with the real code of the members and
      simulated clocks, disks, networks and clients. Members crash, lose their power, pause, are cut
      off, and have disks that hang or fail. At the end every answer that a client got is checked
      against the promises in docs/invariants.md.

      Everything that happens follows from a number, the seed, so a seed repeats its run exactly.
      The command prints one line for each seed. It ends at the first one that breaks a promise:
      then it prints the promise and what happened before, and its exit code is 1.

        --seed N        the first seed; the next runs take the next ones [a random one]
        --seeds K       number of runs
        --minutes M     starts no further run after this time [1, unless --seeds is given]
        --seconds S     simulated time in which faults occur in each run [15]
        --engine NAME   the storage engine: memory, lmdb or rocksdb. The last two run on a simulated
                        store, without their native code [each seed chooses]
      """;

  private static final Set<String> OPTIONS = Set.of("seed", "seeds", "minutes", "seconds");
  private static final long MAX_RANDOM_SEED = 1_000_000_000;
  private static final int INTERRUPTED = 130;

  private final PrintStream out;
  private final long lengthSeconds;
  private final @Nullable EngineKind engine;
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean interrupted;

  private SimCommand(PrintStream out, long lengthSeconds, @Nullable EngineKind engine) {
    this.engine = engine;
    this.out = out;
    this.lengthSeconds = lengthSeconds;
  }

  /**
   * Runs the command.
   *
   * @param words the arguments after {@code sim}
   * @return the exit code
   */
  public static int run(List<String> words, PrintStream out) {
    List<String> numbers = new ArrayList<>(words);
    EngineKind engine = takeEngine(numbers);
    Map<String, Long> options = parse(numbers);
    long first =
        options.getOrDefault("seed", Math.floorMod(System.nanoTime() / 1_000, MAX_RANDOM_SEED));
    long seeds = options.getOrDefault("seeds", Long.MAX_VALUE);
    long minutes =
        options.getOrDefault("minutes", options.containsKey("seeds") ? Integer.MAX_VALUE : 1L);
    SimCommand command = new SimCommand(out, options.getOrDefault("seconds", 15L), engine);
    Thread hook = new Thread(command::interrupt, "interruption");
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      return command.run(first, seeds, TimeUnit.MINUTES.toNanos(minutes));
    } catch (IOException e) {
      throw ConfigException.of("sim: no directory for temporary files: " + e.getMessage());
    } finally {
      command.ended.countDown();
      if (!command.interrupted) {
        Runtime.getRuntime().removeShutdownHook(hook);
      }
    }
  }

  /** Removes the option {@code --engine} from the words and returns its value. */
  private static @Nullable EngineKind takeEngine(List<String> words) {
    for (int i = 0; i < words.size(); i++) {
      if (words.get(i).matches("--?engine(=.*)?")) {
        String word = words.remove(i);
        String name =
            word.contains("=")
                ? word.substring(word.indexOf('=') + 1)
                : i < words.size() ? words.remove(i) : "";
        for (EngineKind kind : EngineKind.values()) {
          if (kind.label().equals(name)) {
            return kind;
          }
        }
        throw ConfigException.usage("sim: --engine must be memory, lmdb or rocksdb");
      }
    }
    return null;
  }

  private static Map<String, Long> parse(List<String> words) {
    Map<String, Long> options = new HashMap<>();
    for (int i = 0; i < words.size(); i++) {
      String[] parts = words.get(i).split("=", 2);
      String name = parts[0].replaceFirst("^--?", "");
      if (!parts[0].startsWith("-") || !OPTIONS.contains(name)) {
        throw ConfigException.usage("sim: unknown: " + words.get(i) + " (see mooring sim --help)");
      }
      String value = parts.length == 2 ? parts[1] : i + 1 < words.size() ? words.get(++i) : "";
      // Up to 18 digits, so that no sum of a seed and a number of runs overflows.
      if (!value.matches("\\d{1,18}") || (!name.equals("seed") && Long.parseLong(value) == 0)) {
        throw ConfigException.usage("sim: --" + name + " needs a positive number");
      }
      options.put(name, Long.parseLong(value));
    }
    return options;
  }

  private int run(long first, long seeds, long limitNs) throws IOException {
    long beganNs = System.nanoTime();
    long simulatedNs = 0;
    long done = 0;
    Path directory = Run.directory();
    try {
      while (done < seeds && System.nanoTime() - beganNs < limitNs) {
        long seed = first + done;
        Run.Result result =
            Run.of(seed, lengthSeconds * Settings.SECOND, engine, directory, () -> interrupted);
        out.println(line(seed, result));
        simulatedNs += result.simulatedNs();
        done++;
      }
    } catch (CancellationException e) {
      out.println("Interrupted.");
    } catch (AssertionError broken) {
      out.println(broken.getMessage());
      return 1;
    } finally {
      EngineStorage.delete(directory);
    }
    out.printf(
        Locale.ROOT,
        "%d seeds, %.1f simulated minutes in %.1f minutes: no promise was broken%n",
        done,
        simulatedNs / 60e9,
        (System.nanoTime() - beganNs) / 60e9);
    return interrupted ? INTERRUPTED : 0;
  }

  /** Returns what happened in a run that kept all promises. */
  private static String line(long seed, Run.Result result) {
    Report report = result.report();
    String faults =
        result.faults().entrySet().stream()
            .map(fault -> fault.getKey() + " " + fault.getValue())
            .collect(Collectors.joining(", "));
    EngineKind engine = result.settings().engine();
    return String.format(
        Locale.ROOT,
        "seed %d: %.0f s, %d members (%s), %d events (%08x); "
            + "checked %d calls, %d watch events, %d leases, %d states; %s",
        seed,
        result.simulatedNs() / 1e9,
        result.settings().voters(),
        engine == null ? "mixed" : engine.label(),
        result.events(),
        result.traceHash() >>> 32,
        report.count("operations"),
        report.count("watch events"),
        report.count("ended leases"),
        report.count("hashes compared"),
        faults.isEmpty() ? "no faults" : "faults: " + faults);
  }

  /** Ends the present run at a signal and waits until its files are deleted. */
  private void interrupt() {
    interrupted = true;
    try {
      boolean ignored = ended.await(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

package io.mooring.sim.cluster;

import io.mooring.check.Report;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one cluster per seed, in sequence, and prints one line for each. At the first run that
 * violates a guarantee, it prints the end of the trace and stops.
 */
public final class Simulation {

  private static final int INTERRUPTED_EXIT_CODE = 130;

  private final PrintStream out;
  private final long lengthSeconds;
  private final @Nullable EngineKind engine;
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean interrupted;

  /**
   * Creates a simulation.
   *
   * @param lengthSeconds the simulated time during which each run injects faults
   * @param engine one of {@link #engines}, or null to let each seed choose
   */
  public Simulation(PrintStream out, long lengthSeconds, @Nullable String engine) {
    this.out = out;
    this.lengthSeconds = lengthSeconds;
    this.engine =
        engine == null
            ? null
            : Stream.of(EngineKind.values())
                .filter(kind -> kind.label().equals(engine))
                .findFirst()
                .orElseThrow();
  }

  /** Returns the names of the storage engines that can be simulated. */
  public static List<String> engines() {
    return Stream.of(EngineKind.values()).map(EngineKind::label).toList();
  }

  /**
   * Runs consecutive seeds until the requested number is reached, the time is up, or a signal stops
   * the process. May be called only once.
   *
   * @param limitNs the real time after which no new run starts
   * @return the exit code, which is 1 if a guarantee was violated
   * @throws IOException if no temporary directory can be created
   */
  public int run(long first, long seeds, long limitNs) throws IOException {
    Thread hook = new Thread(this::interrupt, "interruption");
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      return runSeeds(first, seeds, limitNs);
    } finally {
      ended.countDown();
      if (!interrupted) {
        Runtime.getRuntime().removeShutdownHook(hook);
      }
    }
  }

  private int runSeeds(long first, long seeds, long limitNs) throws IOException {
    long beganNs = System.nanoTime();
    long simulatedNs = 0;
    long done = 0;
    Path directory = SimulationRun.createTempDirectory();
    try {
      while (done < seeds && System.nanoTime() - beganNs < limitNs) {
        long seed = first + done;
        SimulationRun.Result result =
            SimulationRun.runSeed(
                seed, lengthSeconds * Settings.SECOND, engine, directory, () -> interrupted);
        out.println(summaryLine(seed, result));
        simulatedNs += result.simulatedNs();
        done++;
      }
    } catch (CancellationException e) {
      out.println("Interrupted.");
    } catch (AssertionError violation) {
      out.println(violation.getMessage());
      return 1;
    } finally {
      EngineStorage.delete(directory);
    }
    out.printf(
        Locale.ROOT,
        "%d seeds, %.1f simulated minutes in %.1f minutes: no violations found%n",
        done,
        simulatedNs / 60e9,
        (System.nanoTime() - beganNs) / 60e9);
    return interrupted ? INTERRUPTED_EXIT_CODE : 0;
  }

  /** Returns the summary line for a run that passed. */
  private static String summaryLine(long seed, SimulationRun.Result result) {
    Report report = result.report();
    String faults =
        result.faults().entrySet().stream()
            .map(fault -> fault.getKey() + " " + fault.getValue())
            .collect(Collectors.joining(", "));
    EngineKind engine = result.settings().engine();
    return String.format(
        Locale.ROOT,
        "seed %d: %.0f s, %d members (%s), %d replicas, %d events (%08x); "
            + "checked %d calls, %d watch events, %d leases, %d states; %s",
        seed,
        result.simulatedNs() / 1e9,
        result.settings().voters(),
        engine == null ? "mixed" : engine.label(),
        result.settings().replicas(),
        result.events(),
        result.traceHash() >>> 32,
        report.count("operations"),
        report.count("watch events"),
        report.count("ended leases"),
        report.count("hashes compared"),
        faults.isEmpty() ? "no faults" : "faults: " + faults);
  }

  /** Handles a signal by canceling the current run and waiting until its files are deleted. */
  private void interrupt() {
    interrupted = true;
    try {
      boolean ignored = ended.await(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

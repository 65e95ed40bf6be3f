package io.mooring.bench;

import io.mooring.bench.Plan.Step;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.NullServer;
import io.mooring.bench.options.CredentialSource;
import io.mooring.bench.options.HostApplication;
import io.mooring.bench.options.RawOptions;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.TextReport;
import io.mooring.loadclient.GrpcConnector;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** One run of {@code mooring bench}: executes a {@link Plan} and writes the report. */
public final class Benchmark {

  private static final double CALIBRATION_SECONDS = 3;

  private final Plan plan;
  private final HostApplication application;
  private final PrintStream out;
  private final ProgressDisplay progress;
  private final InterruptHandler interruptHandler;
  private final Results results;

  private Benchmark(
      Plan plan,
      String commandLine,
      HostApplication application,
      PrintStream out,
      ProgressDisplay progress) {
    this.plan = plan;
    this.application = application;
    this.out = out;
    this.progress = progress;
    this.results = new Results(plan, commandLine, application.commit());
    this.interruptHandler = InterruptHandler.install(out, progress);
  }

  /**
   * Runs the workloads and writes the report.
   *
   * @param commandLine the command that the report shows for reproducing the run
   * @param onIgnoredOption receives each option that has no effect, with the reason
   * @throws IllegalArgumentException if a workload or option is invalid; the message names it and
   *     says what is allowed
   * @throws IOException if every target has failed; the report then contains the results so far
   */
  public static void run(
      List<String> workloads,
      RawOptions arguments,
      CredentialSource credentialSource,
      String commandLine,
      HostApplication application,
      PrintStream out,
      BiConsumer<String, String> onIgnoredOption)
      throws IOException {
    ProgressDisplay progress = new ProgressDisplay(out);
    Plan plan = new Plan(workloads, arguments, credentialSource, application, progress);
    plan.ignoredOptions.forEach(onIgnoredOption);
    Benchmark benchmark = new Benchmark(plan, commandLine, application, out, progress);
    try (benchmark.interruptHandler) {
      benchmark.run();
    }
  }

  private void run() throws IOException {
    printPlan();
    progress.beforeEachStep(this::savePartialReport);
    try (GrpcConnector connector = new GrpcConnector(plan.run.threads(), plan.credentials)) {
      calibrateLoadGenerator(connector);
      for (Step step : plan.steps) {
        measure(step, connector);
      }
    } catch (IOException e) {
      progress.end();
      Report partial = results.partialReport();
      if (partial.hasResults()) {
        interruptHandler.writeReport(() -> publish(partial));
      }
      throw e;
    }
    progress.end();
    interruptHandler.writeReport(() -> publish(results.report()));
  }

  private void printPlan() {
    @Nullable ObservedMix observed = plan.observed;
    if (observed != null) {
      out.printf(
          Locale.ROOT,
          "%s has served %,d operations since startup. Equivalent workload:%n",
          plan.run.mixSource(),
          observed.operations());
      out.printf("%n    mooring bench %s%n%n%s%n%n", observed.mix(), ObservedMix.LIMITATIONS);
    }
    plan.warnings.forEach(warning -> out.println("! " + warning));
    double seconds = CALIBRATION_SECONDS;
    for (Step step : plan.steps) {
      double workloadSeconds =
          step.workloads().stream().mapToDouble(Workload::expectedSeconds).sum();
      seconds += plan.targetCount() * (step.context().startSeconds() + workloadSeconds);
    }
    String time =
        seconds < 90
            ? Math.round(seconds / 5) * 5 + " seconds"
            : Math.round(seconds / 60) + " minutes";
    out.printf(
        "Benchmarking %s with %s%s. Press Ctrl-C to stop and keep the results so far.%n",
        pluralize(plan.targetCount(), "target"),
        pluralize(plan.steps.get(0).workloads().size(), "workload"),
        Double.isNaN(seconds) ? "" : "; this takes about " + time);
  }

  private static String pluralize(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  /** Warms up the load generator and measures its maximum throughput on this machine. */
  private void calibrateLoadGenerator(GrpcConnector connector) throws IOException {
    progress.startStep("calibrating the load generator");
    WorkloadContext context = plan.steps.get(0).context();
    Mix put = Mix.parse("put", context.keySpace());
    double half = CALIBRATION_SECONDS / 2;
    try (NullServer server = new NullServer();
        ClientPool load = context.connect(connector, List.of(server.endpoint()))) {
      load.run(put, 0, half, ClientPool.PhaseListener.NONE);
      results.ceilingPerSecond =
          load.run(put, 0, half, ClientPool.PhaseListener.NONE).succeededCalls() / half;
    }
  }

  private void measure(Step step, GrpcConnector connector) throws IOException {
    List<Workload> workloads = step.workloads();
    try (Targets targets =
        new Targets(plan, step.context(), application, connector, interruptHandler, results)) {
      for (int i = 0; i < workloads.size(); i++) {
        Workload workload = workloads.get(i);
        Runner runner = new Runner(workload, targets.connectedTargets());
        if (i == 0) {
          targets.start(workload);
        } else {
          runner.takeOverFrom(workloads.get(i - 1));
        }
        results.begin(step, workload);
        runner.measure();
        results.finish();
        savePartialReport();
      }
    }
    interruptHandler.clearCleanups();
  }

  /**
   * Gives the shutdown hook a copy of the results so far, because this thread keeps measuring while
   * the hook runs.
   */
  private void savePartialReport() {
    Report partial = results.partialReport();
    if (partial.hasResults()) {
      interruptHandler.setPartialReport(() -> publish(partial));
    }
  }

  /** Prints the results before writing the files, so that a failed write does not lose them. */
  private void publish(Report report) throws IOException {
    out.print(TextReport.of(report));
    Path page = report.write(plan.run.output(), plan.run.markdown());
    out.println("Report: " + page.toAbsolutePath().toUri());
  }
}

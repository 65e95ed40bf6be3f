package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;

import io.mooring.bench.Sampler.Period;
import io.mooring.bench.Sampler.Step;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures resource use under a realistic registry workload: many mostly idle clients, so that
 * requests are not batched. New members idle, accept the registrations, and then serve renewals,
 * instance restarts and watches far below saturation.
 */
@Command(
    name = "quiet",
    header = "Resource use of a mostly idle registry with many clients",
    description =
        "Starts new members, lets them idle, registers all instances, and then runs lease renewals,"
            + " instance restarts and watches far below saturation. Measures CPU time, wakeups,"
            + " memory and latency over time.")
final class QuietBench extends RegistryPreset {

  /** The client library that the clients imitate. */
  enum Library {
    GO,
    JAVA
  }

  private static final int IDLE_WINDOW_SECONDS = 15;
  private static final int STEP_SECONDS = 5;
  private static final int WINDOW_STEPS = 4;
  private static final int EARLY_END_SECONDS = 40;
  private static final double GENERATOR_LIMIT_PERCENT = 90;

  private static final List<Figure> MAIN_FIGURES =
      List.of(
          Figure.cpu("CPU time", "all members", Period::cpu),
          Figure.cpu(
              "Without compilers",
              "CPU time of all members",
              period -> Math.max(0, period.cpu() - period.compilerCpu())),
          new Figure("Wake-ups", "threads of all members", Unit.PER_SECOND, Period::wakeUps),
          new Figure("Memory", "all members", Unit.BYTES, Period::memory),
          Figure.time("Change to watcher", "median", period -> period.watchDelay(50)));

  @Option(
      names = "--clients",
      description = "Number of clients, which share the instances and watchers [500]")
  private int clientCount = 500;

  @Option(
      names = "--library",
      paramLabel = "NAME",
      description = "Client library to imitate: go or java [go]")
  private Library library = Library.GO;

  @Option(names = "--watchers", description = "Number of watchers, ten per service [2000]")
  private int watchers = 2_000;

  @Option(names = "--rate", description = "Instance restarts per second [50]")
  private int rate = 50;

  @Option(names = "--idle", description = "Time the members idle before clients connect [60s]")
  private double idleSeconds = 60;

  @Option(names = "--seconds", description = "Duration of the renewals and restarts [180s]")
  private int seconds = 180;

  /**
   * Divides the run into sampling steps. A short run has shorter steps and windows.
   *
   * @param windowSteps the length of the "early" and "late" windows, in steps
   * @param earlyEnd the step at which the "early" window ends, exclusive
   */
  private record Windows(int stepSeconds, int steps, int windowSteps, int earlyEnd) {
    static Windows of(int seconds) {
      int stepSeconds = Math.clamp(seconds / (2 * WINDOW_STEPS), 1, STEP_SECONDS);
      int steps = seconds / stepSeconds;
      int windowSteps = Math.clamp(steps / 2, 1, WINDOW_STEPS);
      int earlyEnd = Math.max(windowSteps, Math.min(EARLY_END_SECONDS / stepSeconds, steps / 2));
      return new Windows(stepSeconds, steps, windowSteps, earlyEnd);
    }

    int seconds() {
      return steps * stepSeconds;
    }
  }

  QuietBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS, 5_000);
    latencies = new Latencies("Event delivery to each watcher");
    uses(members, rounds);
    defaultMembers = 3;
    rounds.setDefault(1);
  }

  @Override
  RegistryShape shape() {
    return RegistryShape.quiet(
        instances,
        watchers,
        clientCount,
        library == Library.GO ? RegistryShape.Style.GO : RegistryShape.Style.JAVA);
  }

  @Override
  void restore(ConnectedTarget connectedTarget) throws IOException {
    connectedTarget.startEmpty();
    connectedTarget.fill();
  }

  @Override
  String describe() {
    RegistryShape shape = shape();
    Windows windows = Windows.of(seconds);
    return Text.format(
        "New members idle for %s s. Then %,d clients that imitate %s register %,d instances of %,d"
            + " services with a lease TTL of %d s, and start %,d watchers of one service each. For"
            + " %d s they renew their leases while %,d instances per second restart. \"Early\" is"
            + " %d to %d s into that period, and \"late\" is its last %d s.",
        Text.decimal(idleSeconds),
        shape.clients(),
        shape.style() == RegistryShape.Style.GO
            ? "etcd's Go client, with connections to all members,"
            : "Mooring's Java client, with one connection each,",
        shape.instances(),
        shape.services(),
        shape.ttlSeconds(),
        shape.watchers(),
        windows.seconds(),
        rate,
        (windows.earlyEnd - windows.windowSteps) * windows.stepSeconds,
        windows.earlyEnd * windows.stepSeconds,
        windows.windowSteps * windows.stepSeconds);
  }

  @Override
  void measure(Turn turn) throws IOException {
    // Kill the other targets, because even idle members use significant CPU relative to this
    // workload.
    turn.allTargets.forEach(one -> one.servers().killAll());
    turn.target.startEmpty();
    try (RegistryScenario scenario = new RegistryScenario(this, turn.target)) {
      List<Period> idle = sampleIdle(scenario);
      await(scenario.clients.connect(scenario.shape.concurrency()));
      double registrationUs = scenario.populate();
      Period run = runWorkload(scenario);
      RegistryClients.Outcome outcome = scenario.verify(turn.name);
      reportLoad(turn, run, turn.target.leader());
      reportIdle(turn, "first", idle.get(0));
      reportIdle(turn, "last", idle.get(2));
      turn.record(metrics.time("Registration, new members", "all instances"), registrationUs);
      turn.record(metrics.count("Missed events", "must be 0"), outcome.missed());
      turn.record(
          metrics.count("Vanished instances", "expired despite renewals; must be 0"),
          outcome.expired());
      await(scenario.clients.finish());
    }
    try (RegistryScenario again = new RegistryScenario(this, turn.target)) {
      await(again.clients.connect(again.shape.concurrency()));
      turn.record(
          metrics.time("Registration, warm members", "repeated after the workload"),
          again.register());
    }
  }

  /** Samples the members without clients, and returns the first, middle and last periods. */
  private List<Period> sampleIdle(RegistryScenario scenario) throws IOException {
    progress.showStatus("idle");
    double window = Math.min(IDLE_WINDOW_SECONDS, idleSeconds / 2);
    Sampler sampler = new Sampler(scenario, progress);
    return List.of(
        sampler.next(window), sampler.next(idleSeconds - 2 * window), sampler.next(window));
  }

  private Period runWorkload(RegistryScenario scenario) throws IOException {
    Windows windows = Windows.of(seconds);
    stepSeconds = windows.stepSeconds;
    Sampler sampler = new Sampler(scenario, progress);
    CompletableFuture<Void> restarts = scenario.clients.reregister(rate, windows.seconds());
    Period run = sampler.run(windows.steps, stepSeconds, resourceMeter);
    await(restarts);
    return run;
  }

  private void reportLoad(Turn turn, Period run, int leader) {
    MAIN_FIGURES.forEach(figure -> report(metrics, figure, turn.name, run));
    detailFigures(leader).forEach(figure -> report(details, figure, turn.name, run));
    run.steps().forEach(step -> turn.recordLatencies(step.events()));
    if (run.generatorCpu() > GENERATOR_LIMIT_PERCENT) {
      warnings.add(
          "The load generator saturated a core for %s and fell behind schedule."
              .formatted(turn.name));
    }
  }

  private void report(MetricTable table, Figure figure, String target, Period run) {
    Windows windows = Windows.of(seconds);
    Period early = run.slice(windows.earlyEnd - windows.windowSteps, windows.earlyEnd);
    Period late = run.slice(windows.steps - windows.windowSteps, windows.steps);
    figure.addTo(table, figure.title() + ", late", target, late);
    figure.addTo(table, figure.title() + ", early", target, early);
    addTimeline(target, figure, run);
  }

  private List<Figure> detailFigures(int leader) {
    List<Figure> all = new ArrayList<>();
    String delivery = "until a watcher receives the event";
    all.add(Figure.time("Slowest 1 % of changes", delivery, period -> period.watchDelay(99)));
    for (int i = 0; i < members.count(); i++) {
      int member = (leader + i) % members.count();
      String title = i == 0 ? "CPU time of the leader" : "CPU time of follower " + i;
      all.add(Figure.cpu(title, "by role at the end of the run", it -> it.memberCpu(member)));
    }
    all.add(Figure.cpu("Load generator", "the benchmark itself", Period::generatorCpu));
    all.add(new Figure("Renewals", "successful", Unit.PER_SECOND, it -> it.rate(Step::renewals)));
    return all;
  }

  private void reportIdle(Turn turn, String when, Period idle) {
    String explanation =
        Text.format("all members, in the %s %.0f s without clients", when, idle.seconds());
    turn.record(
        metrics.getOrAdd(new Metric("Idle CPU time at " + when, explanation, Unit.PERCENT, false)),
        idle.cpu());
    turn.record(
        details.getOrAdd(new Metric("Idle compilers at " + when, explanation, Unit.PERCENT, false)),
        idle.compilerCpu());
    turn.record(
        details.getOrAdd(
            new Metric("Idle wake-ups at " + when, explanation, Unit.PER_SECOND, false)),
        idle.wakeUps());
    turn.record(details.bytes("Idle memory at " + when, explanation), idle.memory());
  }
}

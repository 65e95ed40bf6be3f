package io.mooring.bench;

import static io.mooring.bench.support.Waits.await;

import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.UsageMeter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * A registry as it really runs: many clients that each say little, so that every request travels
 * alone. New members idle, take the registration, and then serve renewals, restarts of instances
 * and watchers far below saturation. The question is what that costs them.
 */
@Command(
    name = "quiet",
    header = "Resource use of a mostly idle registry with many clients",
    description =
        "Starts new members, lets them idle, registers all instances, and then runs lease renewals,"
            + " instance restarts and watches far below saturation. Measures CPU time, wakeups,"
            + " memory and latency over time.")
sealed class QuietBench extends RoundsWorkload {

  /** The same load, in which the leader is killed and all clients connect again. */
  @Command(
      name = "quiet-faults",
      header = "The quiet workload with a leader failure and a mass reconnect",
      description =
          "Runs the quiet workload. The leader is killed and restarted a third of the way through,"
              + " and all clients reconnect at the same time after two thirds.")
  static final class WithFaults extends QuietBench {
    WithFaults(Setup setup) {
      super(setup);
      suitsProduction = false;
    }

    @Override
    void check() {
      members.requireCluster(name());
    }
  }

  /** The client library that the clients imitate. */
  enum Library {
    GO,
    JAVA
  }

  private static final int PATIENCE_SECONDS = 1_800;
  private static final int EVENT_PATIENCE_SECONDS = 30;
  private static final int IDLE_WINDOW_SECONDS = 15;
  private static final int USUAL_RATE = 50;
  private static final int STEP_SECONDS = 5;
  private static final int WINDOW_STEPS = 4;
  private static final int EARLY_END_SECONDS = 40;
  private static final double GENERATOR_LIMIT_PERCENT = 90;

  @Option(
      names = "--clients",
      description = "Number of clients, which share the instances and watchers [500]")
  private int clientCount = 500;

  @Option(
      names = "--library",
      paramLabel = "NAME",
      description = "Client library to imitate: go or java [go]")
  private Library library = Library.GO;

  @Option(
      names = "--instances",
      description = "Number of instances, each with its own lease [5000]")
  private int instances = 5_000;

  @Option(names = "--watchers", description = "Number of watchers, ten per service [2000]")
  private int watchers = 2_000;

  @Option(names = "--rate", description = "Instance restarts per second [50]")
  private int rate;

  @Option(names = "--idle", description = "Time the members idle before clients connect [60s]")
  private double idleSeconds = 60;

  @Option(names = "--seconds", description = "Duration of the renewals and restarts [180s]")
  private int seconds = 180;

  private final boolean hasFaults = this instanceof WithFaults;
  private final Cost cost = new Cost("run", setup.run());
  private final Latencies allLatencies = new Latencies("Event delivery to each watcher");

  // By title, in the order of the report.
  private final Map<String, Metric> metrics = new LinkedHashMap<>();
  private final Map<String, Metric> details = new LinkedHashMap<>();
  private final Map<String, Metric> timelines = new LinkedHashMap<>();

  /**
   * How the time of the load is divided. A short run has shorter steps and windows.
   *
   * @param windowSteps the length of "early" and of "late"
   * @param earlyEnd the step before which "early" ends
   */
  private record Schedule(int stepSeconds, int steps, int windowSteps, int earlyEnd) {
    static Schedule of(int seconds) {
      int stepSeconds = Math.max(1, Math.min(STEP_SECONDS, seconds / (2 * WINDOW_STEPS)));
      int steps = seconds / stepSeconds;
      int windowSteps = Math.max(1, Math.min(WINDOW_STEPS, steps / 2));
      int earlyEnd = Math.max(windowSteps, Math.min(EARLY_END_SECONDS / stepSeconds, steps / 2));
      return new Schedule(stepSeconds, steps, windowSteps, earlyEnd);
    }

    int seconds() {
      return steps * stepSeconds;
    }
  }

  /** Some seconds of the load. */
  private record Step(
      UsageMeter.Reading members,
      UsageMeter.Reading generator,
      long renewals,
      Histogram latencies) {}

  /** What is told of any run of steps: of each for a curve, and of several for a figure. */
  private record Quantity(
      String title,
      String explanation,
      Unit unit,
      boolean leading,
      ToDoubleFunction<List<Step>> of) {}

  QuietBench(Setup setup) {
    super(setup, Scope.DISPOSABLE_SERVERS);
    uses(members, turns);
    usualMembers = 3;
    turns.prefer(1);
  }

  private RegistryShape shape() {
    return RegistryShape.quiet(
        instances,
        watchers,
        clientCount,
        library == Library.GO ? RegistryShape.Style.GO : RegistryShape.Style.JAVA);
  }

  private int restartsPerSecond() {
    return rate == 0 ? USUAL_RATE : rate;
  }

  @Override
  void restore(Subject subject) throws IOException {
    subject.startEmpty();
    subject.fill();
  }

  @Override
  Section report() {
    long stepMs = Schedule.of(seconds).stepSeconds * 1_000L;
    return section(describe(), List.copyOf(metrics.values()))
        .withDetails(List.copyOf(details.values()))
        .withLatencies(allLatencies)
        .withCurves(new Section.Curves(Map.of(), List.copyOf(timelines.values()), stepMs))
        .withWarnings(cost.otherWork());
  }

  private String describe() {
    RegistryShape shape = shape();
    Schedule schedule = Schedule.of(seconds);
    return Text.format(
        "New members idle for %s s. Then %,d clients that imitate %s register %,d instances of %,d"
            + " services with a lease TTL of %d s, and start %,d watchers of one service each. For"
            + " %d s they renew their leases while %,d instances per second restart.%s \"Early\" is"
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
        schedule.seconds(),
        restartsPerSecond(),
        hasFaults
            ? " The leader is killed and restarted a third of the way through, and all clients"
                + " reconnect after two thirds."
            : "",
        (schedule.earlyEnd - schedule.windowSteps) * schedule.stepSeconds,
        schedule.earlyEnd * schedule.stepSeconds,
        schedule.windowSteps * schedule.stepSeconds);
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    // What idle members of other targets take is not small beside this load.
    all.forEach(one -> one.servers().killAll());
    subject.startEmpty();
    String target = subject.name();
    List<UsageMeter.Reading> idle = idle(subject.servers());
    List<Step> load = new ArrayList<>();
    double firstUs;
    int leader;
    Registry.Outcome outcome;
    try (Registry registry = new Registry(subject.connector, subject.target.endpoints(), shape())) {
      firstUs = register(registry);
      await(registry.watch(), PATIENCE_SECONDS);
      cost.watchMachine(subject, all, () -> serve(subject, registry, load));
      outcome = await(registry.outcome(EVENT_PATIENCE_SECONDS), PATIENCE_SECONDS);
      leader = subject.leader();
      await(registry.finish(), PATIENCE_SECONDS);
    }
    reportLoad(target, load, leader);
    reportIdle(target, idle);
    metric(metrics, "Registration, new members", "all instances", Unit.MICROSECONDS)
        .add(target, firstUs);
    metric(metrics, "Missed events", "must be 0", Unit.COUNT)
        .add(target, (double) outcome.missed());
    metric(metrics, "Vanished instances", "expired despite renewals; must be 0", Unit.COUNT)
        .add(target, (double) outcome.expired());
    warnings.addAll(outcome.warnings(target));
    try (Registry again = new Registry(subject.connector, subject.target.endpoints(), shape())) {
      double warmUs = register(again);
      metric(
              metrics,
              "Registration, warm members",
              "repeated after the workload",
              Unit.MICROSECONDS)
          .add(target, warmUs);
    }
  }

  /** Returns the use in the first and in the last seconds without clients. */
  private List<UsageMeter.Reading> idle(LocalServers servers) throws IOException {
    progress.now("idle");
    long idleMs = (long) (1_000 * idleSeconds);
    long windowMs = Math.min(IDLE_WINDOW_SECONDS * 1_000L, idleMs / 2);
    UsageMeter meter = new UsageMeter(servers.processes());
    List<UsageMeter.Reading> readings = new ArrayList<>();
    for (long ms : List.of(windowMs, idleMs - 2 * windowMs, windowMs)) {
      Waits.pause(ms);
      readings.add(meter.read(servers.processes()));
    }
    return List.of(readings.get(0), readings.get(2));
  }

  /** Returns the microseconds that the registration takes over open connections. */
  private double register(Registry registry) throws IOException {
    progress.now("registering");
    await(registry.connect(), PATIENCE_SECONDS);
    long startNs = System.nanoTime();
    await(registry.register(), PATIENCE_SECONDS);
    return (System.nanoTime() - startNs) / 1_000.0;
  }

  /** Runs the load, adds its steps to a list, and returns their number. */
  private int serve(Subject subject, Registry registry, List<Step> load) throws IOException {
    LocalServers servers = subject.servers();
    List<Long> self = List.of(ProcessHandle.current().pid());
    Schedule schedule = Schedule.of(seconds);
    int steps = schedule.steps;
    UsageMeter meter = new UsageMeter(servers.processes());
    UsageMeter generator = new UsageMeter(self);
    long renewed = registry.renewed();
    long startNs = System.nanoTime();
    CompletableFuture<Void> restarts = registry.reregister(restartsPerSecond(), schedule.seconds());
    for (int i = 0; i < steps; i++) {
      if (hasFaults && i == steps / 3) {
        int leader = subject.leader();
        servers.kill(leader);
        servers.startMember(leader);
      }
      if (hasFaults && i == 2 * steps / 3) {
        registry.reconnect();
      }
      Waits.pause(
          1_000L * schedule.stepSeconds * (i + 1) - (System.nanoTime() - startNs) / 1_000_000);
      List<Long> pids = servers.processes();
      subject.checkAlive();
      long renewals = registry.renewed() - renewed;
      renewed += renewals;
      UsageMeter.Reading used = meter.read(pids);
      Histogram latencies = await(registry.latencies(), PATIENCE_SECONDS);
      load.add(new Step(used, generator.read(self), renewals, latencies));
      double percent = totalMs(used) / used.seconds() / 10;
      progress.now(Double.isNaN(percent) ? "" : Unit.PERCENT.format(percent) + " of a core");
    }
    await(restarts, PATIENCE_SECONDS);
    if (hasFaults) {
      subject.awaitReturn();
    }
    return steps;
  }

  private void reportLoad(String target, List<Step> load, int leader) {
    Schedule schedule = Schedule.of(seconds);
    List<Step> early = load.subList(schedule.earlyEnd - schedule.windowSteps, schedule.earlyEnd);
    List<Step> late = load.subList(schedule.steps - schedule.windowSteps, schedule.steps);
    load.forEach(step -> allLatencies.add(target, step.latencies()));
    for (Quantity quantity : quantities(leader)) {
      String title = quantity.title();
      Map<String, Metric> table = quantity.leading() ? metrics : details;
      metric(table, title + ", late", quantity.explanation(), quantity.unit())
          .add(target, quantity.of().applyAsDouble(late));
      metric(table, title + ", early", quantity.explanation(), quantity.unit())
          .add(target, quantity.of().applyAsDouble(early));
      Metric curve = metric(timelines, title, quantity.explanation(), quantity.unit());
      if (curve.values(target).isEmpty()) {
        load.forEach(step -> curve.add(target, quantity.of().applyAsDouble(List.of(step))));
      }
    }
    if (percent(load, step -> totalMs(step.generator())) > GENERATOR_LIMIT_PERCENT) {
      warnings.add(
          "The load generator saturated a core for %s and fell behind schedule.".formatted(target));
    }
  }

  private List<Quantity> quantities(int leader) {
    List<Quantity> all = new ArrayList<>();
    all.add(cpu("CPU time", "all members", true, step -> totalMs(step.members())));
    all.add(
        cpu(
            "Without compilers",
            "CPU time of all members",
            true,
            step -> Math.max(0, totalMs(step.members()) - step.members().compilerMs())));
    all.add(
        new Quantity(
            "Wake-ups",
            "threads of all members",
            Unit.PER_SECOND,
            true,
            run -> rate(run, step -> step.members().wakeUps())));
    all.add(
        new Quantity(
            "Memory",
            "all members",
            Unit.BYTES,
            true,
            run -> run.get(run.size() - 1).members().privateKib() * 1_024.0));
    all.add(latency("Change to watcher", "median", true, 50));
    all.add(latency("Slowest 1 % of changes", "until a watcher receives the event", false, 99));
    for (int i = 0; i < members.count(); i++) {
      int member = (leader + i) % members.count();
      all.add(
          cpu(
              i == 0 ? "CPU time of the leader" : "CPU time of follower " + i,
              "by role at the end of the run",
              false,
              step -> step.members().cpuMs().get(member)));
    }
    all.add(
        cpu("Load generator", "the benchmark itself", false, step -> totalMs(step.generator())));
    all.add(
        new Quantity(
            "Renewals", "successful", Unit.PER_SECOND, false, run -> rate(run, Step::renewals)));
    return all;
  }

  private static Quantity cpu(String title, String of, boolean leading, ToDoubleFunction<Step> ms) {
    return new Quantity(
        title, of + ", in % of one core", Unit.PERCENT, leading, run -> percent(run, ms));
  }

  /** A run in which no event arrives counts with its length, and not as the fastest. */
  private static Quantity latency(String title, String explanation, boolean leading, int rank) {
    return new Quantity(
        title,
        explanation,
        Unit.MICROSECONDS,
        leading,
        run -> {
          Histogram all = run.get(0).latencies().copy();
          run.stream().skip(1).forEach(step -> all.add(step.latencies()));
          return all.getTotalCount() == 0 ? seconds(run) * 1e6 : all.getValueAtPercentile(rank);
        });
  }

  private void reportIdle(String target, List<UsageMeter.Reading> idle) {
    for (int i = 0; i < idle.size(); i++) {
      UsageMeter.Reading used = idle.get(i);
      String when = i == 0 ? "at first" : "at last";
      String explanation =
          Text.format(
              "all members, in the %s %.0f s without clients",
              i == 0 ? "first" : "last", used.seconds());
      metric(metrics, "Idle CPU time " + when, explanation, Unit.PERCENT)
          .add(target, totalMs(used) / used.seconds() / 10);
      metric(details, "Idle compilers " + when, explanation, Unit.PERCENT)
          .add(target, used.compilerMs() / used.seconds() / 10);
      metric(details, "Idle wake-ups " + when, explanation, Unit.PER_SECOND)
          .add(target, used.wakeUps() / used.seconds());
      metric(details, "Idle memory " + when, explanation, Unit.BYTES)
          .add(target, used.privateKib() * 1_024.0);
    }
  }

  private static Metric metric(
      Map<String, Metric> in, String title, String explanation, Unit unit) {
    return in.computeIfAbsent(title, absent -> new Metric(title, explanation, unit, false));
  }

  private static double percent(List<Step> run, ToDoubleFunction<Step> ms) {
    return rate(run, ms) / 10;
  }

  private static double rate(List<Step> run, ToDoubleFunction<Step> count) {
    return run.stream().mapToDouble(count).sum() / seconds(run);
  }

  private static double seconds(List<Step> run) {
    return run.stream().mapToDouble(step -> step.members().seconds()).sum();
  }

  private static double totalMs(UsageMeter.Reading used) {
    return used.cpuMs().stream().mapToDouble(ms -> ms).sum();
  }
}

package io.mooring.bench;

import static io.mooring.bench.RegistryBench.await;

import io.mooring.bench.client.Connector;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.Disk;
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

/**
 * A registry as it really runs: many clients that each say little, so that every request travels
 * alone. New members idle, take the registration, and then serve renewals, restarts of instances
 * and watchers far below saturation. The question is what that costs them.
 */
final class QuietBench implements Workload {

  static final String NAME = "quiet";
  static final String WITH_FAULTS = "quiet-faults";
  static final List<String> NAMES = List.of(NAME, WITH_FAULTS);

  private static final int PATIENCE_SECONDS = 1_800;
  private static final int EVENT_PATIENCE_SECONDS = 30;
  private static final int IDLE_WINDOW_SECONDS = 15;
  private static final int STEP_SECONDS = 5;
  private static final int WINDOW_STEPS = 4;
  private static final int EARLY_END_SECONDS = 40;
  private static final double GENERATOR_LIMIT_PERCENT = 90;

  /** For the estimate of a round's length. */
  private static final int INSTANCES_PER_SECOND = 500;

  private final String name;
  private final BenchOptions options;
  private final Connector connector;
  private final Progress progress;
  private final Cost cost;
  private final RegistryShape shape;
  private final int perSecond;
  private final int stepSeconds;
  private final int steps;
  private final int windowSteps;
  private final int earlyEnd;

  // By title, in the order of the report.
  private final Map<String, Metric> metrics = new LinkedHashMap<>();
  private final Map<String, Metric> details = new LinkedHashMap<>();
  private final Map<String, Metric> timelines = new LinkedHashMap<>();
  private final List<String> warnings = new ArrayList<>();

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

  QuietBench(String name, BenchOptions options, Connector connector, Disk disk, Progress progress) {
    this.name = name;
    this.options = options;
    this.connector = connector;
    this.progress = progress;
    cost = new Cost("run", options.threads(), disk);
    shape = shape(options);
    perSecond = options.rate() == 0 ? 50 : options.rate();
    stepSeconds = Math.max(1, Math.min(STEP_SECONDS, loadSeconds(options) / (2 * WINDOW_STEPS)));
    steps = loadSeconds(options) / stepSeconds;
    windowSteps = Math.max(1, Math.min(WINDOW_STEPS, steps / 2));
    earlyEnd = Math.max(windowSteps, Math.min(EARLY_END_SECONDS / stepSeconds, steps / 2));
  }

  private static RegistryShape shape(BenchOptions options) {
    return RegistryShape.quiet(
        options.instances(5_000), options.watchers(2_000), options.clients(500), options.library());
  }

  private static int loadSeconds(BenchOptions options) {
    return options.seconds(180);
  }

  static int rounds(BenchOptions options) {
    return options.rounds(1);
  }

  /** Returns about how long all rounds of one target last. */
  static int seconds(BenchOptions options) {
    int registering = 3 * shape(options).instances() / INSTANCES_PER_SECOND;
    return rounds(options) * (options.idleSeconds() + registering + loadSeconds(options));
  }

  @Override
  public void warmUp(Subject subject) {
    // Each round has new members.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Turns.take(name, rounds(options), subjects, progress, subject -> round(subject, subjects));
    if (options.workloads().indexOf(name) < options.workloads().size() - 1) {
      for (Subject subject : subjects) {
        Turns.take(
            subject,
            subjects,
            stopped -> {
              stopped.startEmpty();
              stopped.fill();
            });
      }
    }
    warnings.addAll(cost.otherWork());
    return new Section(
        name,
        describe(),
        List.copyOf(metrics.values()),
        List.copyOf(details.values()),
        Map.of(),
        List.copyOf(timelines.values()),
        stepSeconds * 1_000L,
        warnings);
  }

  private String describe() {
    return ("New members idle for %d s. Then %,d clients like %s register %,d instances of %,d"
            + " services with leases of %d s, and start %,d watchers of one service each. For %d s"
            + " they renew, and %,d instances a second register anew.%s \"Early\" is %d to %d s"
            + " into that time, and \"late\" its last %d s.")
        .formatted(
            options.idleSeconds(),
            shape.clients(),
            shape.style() == RegistryShape.Style.GO
                ? "etcd's Go client, with connections to all members,"
                : "Mooring's Java client, with one connection each,",
            shape.instances(),
            shape.services(),
            shape.ttlSeconds(),
            shape.watchers(),
            steps * stepSeconds,
            perSecond,
            name.equals(WITH_FAULTS)
                ? " After a third of it the leader is killed and started again; after two thirds"
                    + " all clients connect again at once."
                : "",
            (earlyEnd - windowSteps) * stepSeconds,
            earlyEnd * stepSeconds,
            windowSteps * stepSeconds);
  }

  private void round(Subject subject, List<Subject> all) throws IOException {
    // What idle members of other targets take is not small beside this load.
    all.forEach(one -> one.servers().killAll());
    subject.startEmpty();
    String target = subject.target.name();
    List<UsageMeter.Reading> idle = idle(subject.servers());
    List<Step> load = new ArrayList<>();
    double firstUs;
    int leader;
    Registry.Outcome outcome;
    try (Registry registry = new Registry(connector, subject.target.endpoints(), shape)) {
      firstUs = register(registry);
      await(registry.watch(), PATIENCE_SECONDS);
      cost.measure(subject, all, () -> serve(subject, registry, load));
      outcome = await(registry.outcome(EVENT_PATIENCE_SECONDS), PATIENCE_SECONDS);
      leader = subject.leader();
      await(registry.finish(), PATIENCE_SECONDS);
    }
    reportLoad(target, load, leader);
    reportIdle(target, idle);
    metric(metrics, "Registration, new members", "of all instances", Unit.MICROSECONDS)
        .add(target, firstUs);
    metric(metrics, "Missed events", "must be 0", Unit.COUNT)
        .add(target, (double) outcome.missed());
    metric(metrics, "Vanished instances", "although renewed; must be 0", Unit.COUNT)
        .add(target, (double) outcome.expired());
    warnings.addAll(RegistryBench.losses(target, outcome));
    try (Registry again = new Registry(connector, subject.target.endpoints(), shape)) {
      double warmUs = register(again);
      metric(metrics, "Registration, warm members", "once more after the load", Unit.MICROSECONDS)
          .add(target, warmUs);
    }
  }

  /** Returns the use in the first and in the last seconds without clients. */
  private List<UsageMeter.Reading> idle(LocalServers servers) throws IOException {
    progress.now("idle");
    long windowMs = Math.min(IDLE_WINDOW_SECONDS * 1_000L, options.idleSeconds() * 500L);
    UsageMeter meter = new UsageMeter(servers.processes());
    List<UsageMeter.Reading> readings = new ArrayList<>();
    for (long ms : List.of(windowMs, options.idleSeconds() * 1_000L - 2 * windowMs, windowMs)) {
      Subject.pause(ms);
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
    boolean faults = name.equals(WITH_FAULTS);
    UsageMeter members = new UsageMeter(servers.processes());
    UsageMeter generator = new UsageMeter(self);
    long renewed = registry.renewed();
    long startNs = System.nanoTime();
    CompletableFuture<Void> restarts = registry.reregister(perSecond, steps * stepSeconds);
    for (int i = 0; i < steps; i++) {
      if (faults && i == steps / 3) {
        int leader = subject.leader();
        servers.kill(leader);
        servers.startMember(leader);
      }
      if (faults && i == 2 * steps / 3) {
        registry.reconnect();
      }
      Subject.pause(1_000L * stepSeconds * (i + 1) - (System.nanoTime() - startNs) / 1_000_000);
      List<Long> pids = servers.processes();
      subject.checkAlive();
      long renewals = registry.renewed() - renewed;
      renewed += renewals;
      UsageMeter.Reading used = members.read(pids);
      Histogram latencies = await(registry.latencies(), PATIENCE_SECONDS);
      load.add(new Step(used, generator.read(self), renewals, latencies));
      progress.now(Unit.PERCENT.format(totalMs(used) / used.seconds() / 10) + " of a core");
    }
    await(restarts, PATIENCE_SECONDS);
    if (faults) {
      subject.awaitReturn();
    }
    return steps;
  }

  private void reportLoad(String target, List<Step> load, int leader) {
    List<Step> early = load.subList(earlyEnd - windowSteps, earlyEnd);
    List<Step> late = load.subList(steps - windowSteps, steps);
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
      warnings.add("The load generator took a whole core for %s, and sent late.".formatted(target));
    }
  }

  private List<Quantity> quantities(int leader) {
    List<Quantity> all = new ArrayList<>();
    all.add(cpu("CPU time", "of all members", true, step -> totalMs(step.members())));
    all.add(
        cpu(
            "Without compilers",
            "CPU time of all members",
            true,
            step -> Math.max(0, totalMs(step.members()) - step.members().compilerMs())));
    all.add(
        new Quantity(
            "Wake-ups",
            "of the threads of all members",
            Unit.PER_SECOND,
            true,
            run -> rate(run, step -> step.members().wakeUps())));
    all.add(
        new Quantity(
            "Memory",
            "of all members, without files",
            Unit.BYTES,
            true,
            run -> run.get(run.size() - 1).members().privateKib() * 1_024.0));
    all.add(latency("Change to watcher", "median", true, 50));
    all.add(latency("Slowest 1 % of changes", "until a watcher has them", false, 99));
    for (int i = 0; i < options.members(); i++) {
      int member = (leader + i) % options.members();
      all.add(
          cpu(
              i == 0 ? "CPU time of the leader" : "CPU time of follower " + i,
              "by its role at the end",
              false,
              step -> step.members().cpuMs().get(member)));
    }
    all.add(cpu("Load generator", "its CPU time", false, step -> totalMs(step.generator())));
    all.add(
        new Quantity(
            "Renewals", "answered", Unit.PER_SECOND, false, run -> rate(run, Step::renewals)));
    return all;
  }

  private static Quantity cpu(String title, String of, boolean leading, ToDoubleFunction<Step> ms) {
    return new Quantity(
        title, of + ", in % of a core", Unit.PERCENT, leading, run -> percent(run, ms));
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
          "of all members, in the %s %.0f s without clients"
              .formatted(i == 0 ? "first" : "last", used.seconds());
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
    return used.cpuMs().stream().mapToLong(ms -> ms).sum();
  }
}

package io.mooring.bench;

import static io.mooring.bench.support.Waits.await;

import io.mooring.bench.client.Connector;
import io.mooring.bench.load.Programs;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.Traffic;
import io.mooring.bench.load.Traffic.Request;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.UsageMeter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Option;

/** The mode of {@link FleetBench} that measures CPU time and latency far below saturation. */
final class NormalLoad {

  /** The options that only this mode uses. */
  static final List<String> OPTIONS = List.of("--rate", "--warm-up", "--restart-member");

  static final int USUAL_SECONDS = 60;

  private static final int USUAL_RATE = 500;
  private static final int FIRST_SECONDS = 60;
  private static final int PATIENCE_SECONDS = 600;
  private static final int RESPONSE_PATIENCE_SECONDS = 30;
  private static final int CONNECTING_AT_ONCE = 32;
  private static final int REHEARSAL_SECONDS = 30;
  private static final int REHEARSAL_SPEED_UP = 10;
  private static final int REHEARSAL_IN_FLIGHT = 200;

  private boolean enabled;

  @Option(names = "--rate", description = "Requests per second, with --normal-load [500]")
  private int rate;

  @Option(
      names = "--warm-up",
      description =
          "Time under load before the warm period, with --normal-load. Its first minute is"
              + " reported separately [3m]")
  private int warmUpSeconds = 180;

  @Option(
      names = "--restart-member",
      description =
          "With --normal-load, restart a follower after the warm period and measure one more"
              + " period")
  private boolean restartsMember;

  private final Workload workload;
  private final Cost cost;

  // By title, in the order of the report.
  private final Map<String, Metric> metrics = new LinkedHashMap<>();
  private final Map<String, Metric> details = new LinkedHashMap<>();
  private final Map<String, Metric> timelines = new LinkedHashMap<>();

  /** What was measured in a few seconds. Latencies are those of the responses that arrived. */
  private record Step(
      UsageMeter.Reading members,
      UsageMeter.Reading generator,
      Map<Request, Histogram> requests,
      Histogram events) {}

  private record Figure(String title, String explanation, Unit unit, boolean isDetail, Value of) {}

  private interface Value extends ToDoubleFunction<List<Step>> {}

  NormalLoad(Workload workload) {
    this.workload = workload;
    this.cost = new Cost("request", workload.setup.run());
  }

  /** Must be applied before {@code --rounds}, whose default it changes. */
  @Option(
      names = "--normal-load",
      description =
          "Measure CPU time and latency at a fixed request rate instead of peak throughput. Runs"
              + " one round by default")
  void enable(boolean given) {
    enabled = given;
    if (given) {
      workload.turns.prefer(1);
    }
  }

  boolean isEnabled() {
    return enabled;
  }

  void check() {
    if (restartsMember) {
      workload.members.requireCluster("--restart-member");
    }
  }

  /** Compiles the load generator's code, on members that are discarded afterward. */
  void rehearse(Subject subject, Connector connector, RegistryShape shape) throws IOException {
    workload.progress.now("warming up the load generator");
    try (Registry registry = new Registry(connector, subject.target.endpoints(), shape)) {
      Traffic traffic = populate(registry);
      traffic.start(REHEARSAL_SPEED_UP * perSecond(), REHEARSAL_IN_FLIGHT);
      Waits.pause(1_000L * Math.min(REHEARSAL_SECONDS, warmUpSeconds));
      await(traffic.stop(RESPONSE_PATIENCE_SECONDS), PATIENCE_SECONDS);
    }
  }

  /** Measures new members: the warm-up, the warm period, and optionally a restart. */
  void measure(Subject subject, Connector connector, RegistryShape shape, int seconds)
      throws IOException {
    String target = subject.name();
    int stepSeconds = stepSeconds(seconds);
    int warmUpSteps = warmUpSeconds / stepSeconds;
    List<Step> steps = new ArrayList<>();
    List<Step> restart = new ArrayList<>();
    try (Registry registry = new Registry(connector, subject.target.endpoints(), shape)) {
      Traffic traffic = populate(registry);
      Sampler sampler = new Sampler(subject, registry, traffic);
      traffic.start(perSecond(), Integer.MAX_VALUE);
      cost.watchMachine(
          subject,
          List.of(subject),
          () -> {
            while (steps.size() < warmUpSteps + seconds / stepSeconds) {
              steps.add(sampler.next(stepSeconds));
            }
            return steps.size();
          });
      if (restartsMember) {
        restartFollower(subject, connector, traffic, seconds);
        restart.add(sampler.next(seconds));
      }
      int unanswered = await(traffic.stop(RESPONSE_PATIENCE_SECONDS), PATIENCE_SECONDS);
      if (unanswered > 0) {
        workload.warnings.add(Text.format("%s: %,d requests got no response.", target, unanswered));
      }
      workload.warnings.addAll(
          await(registry.outcome(RESPONSE_PATIENCE_SECONDS), PATIENCE_SECONDS).warnings(target));
      workload.warnings.addAll(await(registry.calls(), PATIENCE_SECONDS).warnings(target));
    }
    addPeriod("Warm", target, steps.subList(warmUpSteps, steps.size()));
    addPeriod("First minute", target, steps.subList(0, firstSeconds() / stepSeconds));
    if (restartsMember) {
      addPeriod("Restart", target, restart);
    }
    for (Figure figure : figures()) {
      Metric curve = metric(timelines, figure.title, figure);
      if (curve.values(target).isEmpty()) {
        steps.forEach(step -> curve.add(target, figure.of.applyAsDouble(List.of(step))));
      }
    }
  }

  private static Traffic populate(Registry registry) throws IOException {
    await(registry.connect(CONNECTING_AT_ONCE), PATIENCE_SECONDS);
    await(registry.register(), PATIENCE_SECONDS);
    await(registry.watch(), PATIENCE_SECONDS);
    return new Traffic(registry);
  }

  private static void restartFollower(
      Subject subject, Connector connector, Traffic traffic, int seconds) throws IOException {
    int members = subject.target.endpoints().size();
    int follower = (subject.leader() + 1) % members;
    subject.servers().stop(follower);
    subject.servers().startMember(follower);
    subject.awaitReady(PATIENCE_SECONDS, /* isEmpty= */ false);
    connector.logIn(subject.target.endpoints().get(follower)); // it has forgotten the old token
    traffic.returnClients(follower, members, seconds / 2.0);
  }

  /** Cuts the run into consecutive steps. */
  private final class Sampler {
    private final Subject subject;
    private final Registry registry;
    private final Traffic traffic;
    private final List<Long> self = List.of(ProcessHandle.current().pid());
    private final UsageMeter generator = new UsageMeter(self);
    private final UsageMeter members;
    private long endNs;

    Sampler(Subject subject, Registry registry, Traffic traffic) {
      this.subject = subject;
      this.registry = registry;
      this.traffic = traffic;
      members = new UsageMeter(subject.target.processes());
      endNs = System.nanoTime();
    }

    /** Waits until some seconds after the end of the previous step. */
    Step next(int seconds) throws IOException {
      endNs += seconds * 1_000_000_000L;
      Waits.pause((endNs - System.nanoTime()) / 1_000_000);
      subject.checkAlive();
      Map<Request, Histogram> requests = await(traffic.latencies(), PATIENCE_SECONDS);
      Histogram events = await(registry.latencies(), PATIENCE_SECONDS);
      Step step =
          new Step(
              members.read(subject.target.processes()), generator.read(self), requests, events);
      double percent = rate(List.of(step), it -> cpuMs(it.members)) / 10;
      workload.progress.now(
          Double.isNaN(percent) ? "" : Unit.PERCENT.format(percent) + " of a core");
      return step;
    }
  }

  private void addPeriod(String period, String target, List<Step> steps) {
    for (Figure figure : figures()) {
      metric(figure.isDetail ? details : metrics, period + ": " + figure.title, figure)
          .add(target, figure.of.applyAsDouble(steps));
    }
  }

  private static Metric metric(Map<String, Metric> table, String title, Figure figure) {
    return table.computeIfAbsent(
        title,
        absent -> {
          Metric metric = new Metric(title, figure.explanation, figure.unit, false);
          return figure.isDetail ? metric.unranked() : metric;
        });
  }

  private static List<Figure> figures() {
    List<Figure> all = new ArrayList<>();
    all.add(cpu("CPU", "all members", false, step -> cpuMs(step.members)));
    addLatency(all, "get", "one key, linearizable", of(Request.GET));
    addLatency(all, "list", "one service, linearizable", of(Request.LIST));
    addLatency(all, "replace", "grant, put and revoke", of(Request.REPLACE));
    addLatency(all, "renew", "on an open keepalive stream", of(Request.RENEW));
    addLatency(all, "watch delay", "from sending a put until a watcher receives it", Step::events);
    Value rss =
        steps -> {
          UsageMeter.Reading last = steps.get(steps.size() - 1).members;
          return last.privateKib() * 1_024 / last.cpuMs().size();
        };
    all.add(new Figure("anonymous RSS", "mean per member, at the end", Unit.BYTES, false, rss));
    all.add(cpu("JIT compiler CPU", "all members", true, step -> step.members.compilerMs()));
    all.add(cpu("load generator CPU", "the benchmark itself", true, step -> cpuMs(step.generator)));
    Value wakeUps = steps -> rate(steps, step -> step.members.wakeUps());
    all.add(new Figure("wakeups", "threads of all members", Unit.PER_SECOND, true, wakeUps));
    Value responses = steps -> rate(steps, NormalLoad::responses);
    all.add(new Figure("responses", "to all requests", Unit.PER_SECOND, true, responses));
    return all;
  }

  private static Function<Step, Histogram> of(Request request) {
    return step -> Objects.requireNonNull(step.requests.get(request));
  }

  private static Figure cpu(String title, String of, boolean isDetail, ToDoubleFunction<Step> ms) {
    return new Figure(
        title, of + ", in % of one core", Unit.PERCENT, isDetail, steps -> rate(steps, ms) / 10);
  }

  private static void addLatency(
      List<Figure> all, String name, String explanation, Function<Step, Histogram> samples) {
    for (int rank : List.of(50, 99)) {
      Value latency =
          steps -> {
            Histogram sum = samples.apply(steps.get(0)).copy();
            steps.stream().skip(1).map(samples).forEach(sum::add);
            // A period without any response must not look like the fastest.
            return sum.getTotalCount() == 0 ? seconds(steps) * 1e6 : sum.getValueAtPercentile(rank);
          };
      String title = name + (rank == 50 ? ", median" : ", p99");
      all.add(new Figure(title, explanation, Unit.MICROSECONDS, false, latency));
    }
  }

  private static double responses(Step step) {
    return step.requests.values().stream().mapToDouble(Histogram::getTotalCount).sum();
  }

  private static double cpuMs(UsageMeter.Reading reading) {
    return reading.cpuMs().stream().mapToDouble(ms -> ms).sum();
  }

  private static double rate(List<Step> steps, ToDoubleFunction<Step> count) {
    return steps.stream().mapToDouble(count).sum() / seconds(steps);
  }

  private static double seconds(List<Step> steps) {
    return steps.stream().mapToDouble(step -> step.members.seconds()).sum();
  }

  private int perSecond() {
    return rate == 0 ? USUAL_RATE : rate;
  }

  private int firstSeconds() {
    return Math.min(FIRST_SECONDS, warmUpSeconds);
  }

  /** Returns the longest step that divides every period evenly. */
  private int stepSeconds(int seconds) {
    return IntStream.of(15, 10, 5)
        .filter(step -> warmUpSeconds % step == 0 && seconds % step == 0)
        .findFirst()
        .orElse(1);
  }

  Section report(RegistryShape shape, int seconds) {
    return workload
        .section(describe(shape, seconds), comparedWithEtcd(metrics))
        .withDetails(List.copyOf(details.values()))
        .withCurves(
            new Section.Curves(
                Map.of(), List.copyOf(timelines.values()), 1_000L * stepSeconds(seconds)))
        .withWarnings(cost.otherWork());
  }

  private static List<Metric> comparedWithEtcd(Map<String, Metric> table) {
    return table.values().stream().map(metric -> metric.comparedWith(Targets.ETCD)).toList();
  }

  private String describe(RegistryShape shape, int seconds) {
    return Text.format(
        "%,d clients with one connection each watch %d of %,d services, which have %,d instances"
            + " with %d-byte records. Requests arrive at random, %,d per second: %d%% lease"
            + " renewals, %d%% lists, %d%% gets and %d%% instance replacements. Latency is measured"
            + " from each request's scheduled time. \"First minute\" is the first %d s on new"
            + " members, and \"warm\" is %d to %d s.%s",
        shape.clients(),
        Programs.SERVICES,
        shape.services(),
        shape.instances(),
        shape.valueBytes(),
        perSecond(),
        Request.RENEW.percent,
        Request.LIST.percent,
        Request.GET.percent,
        Request.REPLACE.percent,
        firstSeconds(),
        warmUpSeconds,
        warmUpSeconds + seconds,
        restartsMember
            ? Text.format(
                " \"Restart\" is the next %d s, in which a follower restarts and its clients"
                    + " gradually return to it.",
                seconds)
            : "");
  }
}

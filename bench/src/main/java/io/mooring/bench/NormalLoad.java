package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.LOSS_TIMEOUT_SECONDS;
import static io.mooring.bench.RegistryScenario.await;

import io.mooring.bench.RegistryPreset.Figure;
import io.mooring.bench.Sampler.Period;
import io.mooring.bench.load.OpenLoopTraffic.Request;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.TransientClients;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.support.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Option;

/** The mode of {@link FleetBench} that measures CPU time and latency far below saturation. */
final class NormalLoad {

  /** The options that only this mode uses. */
  static final List<String> OPTIONS = List.of("--rate", "--warm-up", "--restart-member");

  static final int DEFAULT_SECONDS = 60;

  private static final int FIRST_SECONDS = 60;
  private static final int GENERATOR_WARM_UP_SECONDS = 30;
  private static final int GENERATOR_WARM_UP_RATE_FACTOR = 10;
  private static final int GENERATOR_WARM_UP_IN_FLIGHT = 200;

  private static final List<Figure> DETAILS =
      List.of(
          Figure.cpu("JIT compiler CPU", "all members", Period::compilerCpu),
          Figure.cpu("load generator CPU", "the benchmark itself", Period::generatorCpu),
          new Figure("wakeups", "threads of all members", Unit.PER_SECOND, Period::wakeUps),
          new Figure("responses", "to all requests", Unit.PER_SECOND, Period::responses));

  private boolean enabled;

  @Option(names = "--rate", description = "Requests per second, with --normal-load [500]")
  private int rate = 500;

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

  private final FleetBench fleet;
  private boolean generatorWarmedUp;

  NormalLoad(FleetBench fleet) {
    this.fleet = fleet;
  }

  /** Must be applied before {@code --rounds}, whose default it changes. */
  @Option(
      names = "--normal-load",
      description =
          "Measure CPU time and latency at a fixed request rate instead of peak throughput. Runs"
              + " one round by default")
  void enable(boolean value) {
    enabled = value;
    if (value) {
      fleet.roundRunner.setDefault(1);
    }
  }

  boolean isEnabled() {
    return enabled;
  }

  void validateOptions() {
    if (restartsMember) {
      fleet.members.requireCluster("--restart-member");
    }
  }

  /** Starts new members and measures the warm-up, the warm period and optionally a restart. */
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets, int seconds)
      throws IOException {
    if (!generatorWarmedUp) {
      warmUpLoadGenerator(connectedTarget, allTargets);
    }
    String target = connectedTarget.name();
    int stepSeconds = stepSeconds(seconds);
    int warmUpSteps = warmUpSeconds / stepSeconds;
    int steps = warmUpSteps + seconds / stepSeconds;
    fleet.stepSeconds = stepSeconds;
    try (RegistryScenario scenario = fleet.start(connectedTarget, allTargets)) {
      populate(scenario);
      Sampler sampler = new Sampler(scenario, fleet.progress);
      scenario.traffic.start(rate, Integer.MAX_VALUE);
      Period run = sampler.run(steps, stepSeconds, Sampler.Faults.NONE, fleet.resourceMeter);
      Map<String, Period> periods = new LinkedHashMap<>();
      periods.put("Warm", run.slice(warmUpSteps, steps));
      periods.put("First minute", run.slice(0, firstSeconds() / stepSeconds));
      if (restartsMember) {
        restartFollower(scenario, seconds);
        periods.put("Restart", sampler.next(seconds));
      }
      int unanswered = await(scenario.traffic.stop(LOSS_TIMEOUT_SECONDS));
      if (unanswered > 0) {
        fleet.warnings.add(Text.format("%s: %,d requests got no response.", target, unanswered));
      }
      scenario.verify(target);
      report(target, run, periods);
    }
  }

  /** Warms up the load generator's JIT against a throwaway cluster. */
  private void warmUpLoadGenerator(
      ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets) throws IOException {
    try (RegistryScenario scenario = fleet.start(connectedTarget, allTargets)) {
      populate(scenario);
      fleet.progress.showStatus("warming up the load generator");
      scenario.traffic.start(GENERATOR_WARM_UP_RATE_FACTOR * rate, GENERATOR_WARM_UP_IN_FLIGHT);
      Waits.pause(1_000L * Math.min(GENERATOR_WARM_UP_SECONDS, warmUpSeconds));
      await(scenario.traffic.stop(LOSS_TIMEOUT_SECONDS));
    }
    generatorWarmedUp = true;
  }

  private static void populate(RegistryScenario scenario) throws IOException {
    await(scenario.clients.connect(FleetBench.CONCURRENT_CONNECTS));
    scenario.populate();
  }

  private void restartFollower(RegistryScenario scenario, int seconds) throws IOException {
    int members = fleet.members.count();
    int follower = (scenario.cluster.leader() + 1) % members;
    new MaintenanceOperations(scenario.cluster).restart(follower);
    // The restarted member no longer recognizes the old token.
    scenario.connector.logIn(scenario.cluster.target.endpoints().get(follower));
    scenario.traffic.moveClientsBack(follower, members, seconds / 2.0);
  }

  private void report(String target, Period run, Map<String, Period> periods) {
    periods.forEach(
        (name, period) -> {
          for (Figure figure : mainFigures()) {
            figure.addTo(fleet.metrics, name + ": " + figure.title(), target, period);
          }
          for (Figure figure : DETAILS) {
            figure.addTo(fleet.details, name + ": " + figure.title(), target, period).unranked();
          }
        });
    mainFigures().forEach(figure -> fleet.addTimeline(target, figure, run));
    DETAILS.forEach(figure -> fleet.addTimeline(target, figure, run));
  }

  private List<Figure> mainFigures() {
    List<Figure> all = new ArrayList<>();
    all.add(Figure.cpu("CPU", "all members", Period::cpu));
    all.addAll(latency("get", "one key, linearizable", Request.GET));
    all.addAll(latency("list", "one service, linearizable", Request.LIST));
    all.addAll(latency("replace", "grant, put and revoke", Request.REPLACE));
    all.addAll(latency("renew", "on an open keepalive stream", Request.RENEW));
    String delay = "from sending a put until a watcher receives it";
    all.addAll(percentiles("watch delay", delay, Period::watchDelay));
    ToDoubleFunction<Period> memory = period -> period.memory() / fleet.members.count();
    all.add(new Figure("anonymous RSS", "mean per member, at the end", Unit.BYTES, memory));
    return all;
  }

  private static List<Figure> latency(String name, String explanation, Request request) {
    return percentiles(name, explanation, (period, rank) -> period.latency(request, rank));
  }

  private static List<Figure> percentiles(
      String name, String explanation, ToDoubleBiFunction<Period, Integer> at) {
    return List.of(
        Figure.time(name + ", median", explanation, period -> at.applyAsDouble(period, 50)),
        Figure.time(name + ", p99", explanation, period -> at.applyAsDouble(period, 99)));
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

  String describe(RegistryShape shape, int seconds) {
    return Text.format(
        "%,d clients with one connection each watch %d of %,d services, which have %,d instances"
            + " with %d-byte records. Requests arrive at random, %,d per second: %d%% lease"
            + " renewals, %d%% lists, %d%% gets and %d%% instance replacements. Latency is measured"
            + " from each request's scheduled time. \"First minute\" is the first %d s on new"
            + " members, and \"warm\" is %d to %d s.%s",
        shape.clients(),
        TransientClients.SERVICES_PER_CLIENT,
        shape.services(),
        shape.instances(),
        shape.valueBytes(),
        rate,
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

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
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Option;

/** The mode of {@link FleetBench} that measures CPU time and latency far below saturation. */
final class NormalLoad {

  static final int DEFAULT_SECONDS = 60;

  /** A target's leases must outlast the other targets' warm-ups, in which nothing renews them. */
  static final int TTL_SECONDS = 86_400;

  private static final int DEFAULT_RATE = 500;
  private static final int FIRST_SECONDS = 60;
  private static final int STEP_SECONDS = 5;
  private static final int GENERATOR_WARM_UP_SECONDS = 15;
  private static final int GENERATOR_WARM_UP_RATE_FACTOR = 10;
  private static final int GENERATOR_WARM_UP_IN_FLIGHT = 200;

  private boolean enabled;

  @Option(
      names = "--restart-member",
      description =
          "With --normal-load, restart a follower after the warm period and measure one more"
              + " period")
  private boolean restartsMember;

  private final FleetBench fleet;

  /** The runs that are waiting for their next turn, by target name. */
  private final Map<String, Run> pausedRuns = new HashMap<>();

  /** One target's clients and measurements in the current round. */
  private record Run(RegistryScenario scenario, List<Sampler.Step> steps) {}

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
      fleet.rounds.setDefault(1);
    }
  }

  boolean isEnabled() {
    return enabled;
  }

  void validateOptions() {
    if (restartsMember) {
      fleet.members.requireCluster("--restart-member");
      if (fleet.replicas > 0) {
        throw new IllegalArgumentException(
            "--restart-member cannot be used with --replicas, because no client uses a member");
      }
    }
  }

  /** Returns the number of turns in a round: one for the warm-up, and one for each warm step. */
  int turnsPerRound() {
    return 1 + warmSeconds() / stepSeconds();
  }

  /**
   * Gives a target its next turn. The first of a round starts and warms up new members. The targets
   * then alternate in short turns, because a shared host's speed can halve from one minute to the
   * next, and would otherwise decide the comparison.
   */
  void measure(Turn turn) throws IOException {
    fleet.stepSeconds = stepSeconds();
    int warmUpSteps = fleet.warmUpSeconds / stepSeconds();
    Run resumed = pausedRuns.remove(turn.name);
    Run run = resumed != null ? resumed : new Run(startMembers(turn), new ArrayList<>());
    try {
      if (resumed == null) {
        FleetBench.populate(run.scenario);
      }
      Sampler sampler = new Sampler(run.scenario, fleet.progress);
      run.scenario.traffic.start(rate(), Integer.MAX_VALUE);
      turn.runAndMeasureInterference(() -> {
        do {
          run.steps.addAll(sampler.next(stepSeconds()).steps());
        } while (run.steps.size() < warmUpSteps);
        return run.steps.size();
      });
      if (run.steps.size() == warmUpSteps + warmSeconds() / stepSeconds()) {
        finish(turn, run, sampler, warmUpSteps);
      } else {
        run.scenario.stopTraffic(turn.name);
        ConnectedTarget.awaitIdle(List.of(turn.target));
        pausedRuns.put(turn.name, run);
      }
    } finally {
      if (!pausedRuns.containsKey(turn.name)) {
        run.scenario.close();
      }
    }
  }

  private RegistryScenario startMembers(Turn turn) throws IOException {
    if (pausedRuns.isEmpty()) {
      turn.killAllTargets(); // those of the previous round
    }
    turn.target.startEmpty();
    return fleet.prepare(turn);
  }

  /** Measures the restart, if one was requested, and reports the round. */
  private void finish(Turn turn, Run run, Sampler sampler, int warmUpSteps) throws IOException {
    Period all = new Period(run.steps);
    Map<String, Period> periods = new LinkedHashMap<>();
    periods.put("Warm", all.slice(warmUpSteps, run.steps.size()));
    periods.put("First minute", all.slice(0, firstSeconds() / stepSeconds()));
    int leader = turn.target.leader();
    if (restartsMember) {
      restartFollower(run.scenario, leader, warmSeconds());
      periods.put("Restart", sampler.next(warmSeconds()));
    }
    run.scenario.stopTraffic(turn.name);
    run.scenario.verify(turn.name);
    report(turn.name, leader, all, periods);
  }

  /**
   * Sends enough of this load to a populated cluster for the load generator's JIT to compile it.
   */
  void warmUpLoadGenerator(RegistryScenario scenario) throws IOException {
    scenario.traffic.start(GENERATOR_WARM_UP_RATE_FACTOR * rate(), GENERATOR_WARM_UP_IN_FLIGHT);
    Waits.pause(1_000L * Math.min(GENERATOR_WARM_UP_SECONDS, fleet.warmUpSeconds));
    await(scenario.traffic.stop(LOSS_TIMEOUT_SECONDS));
  }

  private void restartFollower(RegistryScenario scenario, int leader, int seconds)
      throws IOException {
    int members = fleet.members.count();
    int follower = (leader + 1) % members;
    new MaintenanceOperations(scenario.cluster).restart(follower);
    // The restarted member no longer recognizes the old token.
    scenario.connector.logIn(scenario.cluster.target.endpoints().get(follower));
    scenario.traffic.moveClientsBack(follower, members, seconds / 2.0);
  }

  private void report(String target, int leader, Period run, Map<String, Period> periods) {
    periods.forEach((name, period) -> {
      for (Figure figure : mainFigures()) {
        figure.addTo(fleet.metrics, name + ": " + figure.title(), target, period);
      }
      fleet.addCpuByRole(fleet.details, name, target, leader, period);
      fleet.addDetails(name, target, period);
    });
    mainFigures().forEach(figure -> fleet.addTimeline(target, figure, run));
    FleetBench.DETAILS.forEach(figure -> fleet.addTimeline(target, figure, run));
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
    ToDoubleFunction<Period> memory =
        period -> period.memory() / (fleet.members.count() + fleet.replicas);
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

  private int rate() {
    return fleet.rate > 0 ? fleet.rate : DEFAULT_RATE;
  }

  private int firstSeconds() {
    return Math.min(FIRST_SECONDS, fleet.warmUpSeconds);
  }

  private int warmSeconds() {
    return (int) Math.ceil(fleet.seconds);
  }

  /** Returns the length of a step, which divides every period evenly. */
  private int stepSeconds() {
    boolean divides = fleet.warmUpSeconds % STEP_SECONDS == 0 && warmSeconds() % STEP_SECONDS == 0;
    return divides ? STEP_SECONDS : 1;
  }

  String describe(RegistryShape shape) {
    int seconds = warmSeconds();
    return Text.format(
        "%,d clients with one connection each watch %d of %,d services, which have %,d instances"
            + " with %d-byte records. Requests arrive at random, %,d per second: %d%% lease"
            + " renewals, %d%% lists, %d%% gets and %d%% instance replacements. Latency is measured"
            + " from each request's scheduled time. \"First minute\" is the first %d s on new"
            + " members, and \"warm\" is %d to %d s, in which the targets take turns of %d s.%s",
        shape.clients(),
        TransientClients.SERVICES_PER_CLIENT,
        shape.services(),
        shape.instances(),
        shape.valueBytes(),
        rate(),
        Request.RENEW.percent,
        Request.LIST.percent,
        Request.GET.percent,
        Request.REPLACE.percent,
        firstSeconds(),
        fleet.warmUpSeconds,
        fleet.warmUpSeconds + seconds,
        stepSeconds(),
        restartsMember
            ? Text.format(
                " \"Restart\" is the next %d s, in which a follower restarts and its clients"
                    + " gradually return to it.",
                seconds)
            : "");
  }
}

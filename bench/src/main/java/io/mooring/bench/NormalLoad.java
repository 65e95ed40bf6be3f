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

/**
 * The mode of {@link FleetBench} that measures CPU time and latency below saturation. By default,
 * every instance renews its lease at the default TTL, so a target's load can never pause, and the
 * targets run one after another. With {@code --rate}, renewals are only a share of a request mix,
 * and the targets take short turns.
 */
final class NormalLoad {

  static final int DEFAULT_SECONDS = 60;

  /** With {@code --rate}, leases must outlast the other targets' turns without being renewed. */
  private static final int MIX_TTL_SECONDS = 86_400;

  /** The rate of the mix whose other requests accompany the periodic renewals. */
  private static final int DEFAULT_RATE = 500;

  private static final int ALLOCATION_SECONDS = 10;

  /** Short enough that no lease expires once the renewals have stopped. */
  private static final int IDLE_SECONDS = 5;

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

  @Option(
      names = "--renewals-only",
      description =
          "With --normal-load, send no other requests, and report the voters' CPU time per renewal")
  private boolean renewalsOnly;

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
          "Measure CPU time and latency under a steady load instead of peak throughput. Runs"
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

  private boolean renewsPeriodically() {
    return fleet.rate == 0;
  }

  int ttlSeconds() {
    return renewsPeriodically() ? RegistryShape.DEFAULT_TTL_SECONDS : MIX_TTL_SECONDS;
  }

  void validateOptions() {
    if (renewalsOnly && !renewsPeriodically()) {
      throw new IllegalArgumentException(
          "--renewals-only cannot be used with --rate; use --instances to set the renewal rate");
    }
    if (restartsMember) {
      fleet.members.requireCluster("--restart-member");
      if (fleet.replicas > 0) {
        throw new IllegalArgumentException(
            "--restart-member cannot be used with --replicas, because no client uses a member");
      }
    }
  }

  /** With {@code --rate}, a round has one turn for the warm-up, and one for each warm step. */
  int turnsPerRound() {
    return renewsPeriodically() ? 1 : 1 + warmSeconds() / stepSeconds();
  }

  /**
   * Gives a target its next turn. The first of a round starts and warms up new members. With {@code
   * --rate}, the targets then alternate in short turns, because a shared host's speed can halve
   * from one minute to the next, and would otherwise decide the comparison.
   */
  void measure(Turn turn) throws IOException {
    fleet.stepSeconds = stepSeconds();
    int warmUpSteps = fleet.warmUpSeconds / stepSeconds();
    int allSteps = warmUpSteps + warmSeconds() / stepSeconds();
    int minSteps = renewsPeriodically() ? allSteps : warmUpSteps;
    Run resumed = pausedRuns.remove(turn.name);
    Run run = resumed != null ? resumed : new Run(startMembers(turn), new ArrayList<>());
    try {
      if (resumed == null) {
        populate(run.scenario);
      }
      Sampler sampler = new Sampler(run.scenario, fleet.progress);
      startMix(run.scenario, 1, Integer.MAX_VALUE);
      turn.runAndMeasureInterference(() -> {
        do {
          run.steps.addAll(sampler.next(stepSeconds()).steps());
        } while (run.steps.size() < minSteps);
        return run.steps.size();
      });
      if (run.steps.size() == allSteps) {
        finish(turn, run, warmUpSteps);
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

  /** Connects the clients, registers their instances and starts their watches. */
  private void populate(RegistryScenario scenario) throws IOException {
    scenario.connect();
    if (renewsPeriodically()) {
      scenario.traffic.renewPeriodically(fleet.instances);
    }
    scenario.populate();
    await(scenario.traffic.takeLatencies()); // discard the renewals so far
  }

  private void startMix(RegistryScenario scenario, int rateFactor, int maxInFlight) {
    if (!renewalsOnly) {
      scenario.traffic.start(rateFactor * rate(), maxInFlight);
    }
  }

  /** Measures the periods that follow the warm one, and reports the round. */
  private void finish(Turn turn, Run run, int warmUpSteps) throws IOException {
    Period all = new Period(run.steps);
    Map<String, Period> periods = new LinkedHashMap<>();
    Period warm = all.slice(warmUpSteps, run.steps.size());
    periods.put("Warm", warm);
    periods.put("First minute", all.slice(0, firstSeconds() / stepSeconds()));
    int leader = turn.target.leader();
    // Reading the members' metrics would disturb the other figures, so it has its own period.
    double allocationRate =
        run.scenario.measureAllocationRate(Math.min(ALLOCATION_SECONDS, warmSeconds()));
    if (restartsMember) {
      await(run.scenario.traffic.takeLatencies());
      await(run.scenario.clients.takeLatencies());
      Sampler sampler = new Sampler(run.scenario, fleet.progress);
      restartFollower(run.scenario, leader, warmSeconds());
      periods.put("Restart", sampler.next(warmSeconds()));
    }
    run.scenario.stopTraffic(turn.name);
    run.scenario.verify(turn.name);
    report(turn.name, leader, all, periods);
    if (renewalsOnly) {
      reportVotersCost(turn, run.scenario, warm);
    }
    turn.record(
        fleet.metrics.bytes("Warm: allocation per request", "heap of all members"),
        perRequest(allocationRate, warm));
    if (renewsPeriodically()) {
      turn.target.servers().killAndForget(); // before they expire every lease
    }
  }

  /** Stops the renewals, to subtract the voters' idle CPU use from that of the warm period. */
  private void reportVotersCost(Turn turn, RegistryScenario scenario, Period warm)
      throws IOException {
    scenario.traffic.renewPeriodically(0);
    Period idle = new Sampler(scenario, fleet.progress).next(Math.min(IDLE_SECONDS, warmSeconds()));
    int voters = fleet.members.count();
    double percent = Math.max(0, warm.cpuWithoutJit(0, voters) - idle.cpuWithoutJit(0, voters));
    turn.record(
        fleet.metrics.time("Warm: voters' CPU time per renewal", "without JIT and idle CPU use"),
        perRequest(1e4 * percent, warm));
  }

  /** Divides a rate by the period's request rate; NaN if there was no response. */
  private static double perRequest(double perSecond, Period period) {
    return period.responses() == 0 ? Double.NaN : perSecond / period.responses();
  }

  /**
   * Populates a cluster, and sends enough of this load for the load generator's JIT to compile it.
   */
  void warmUpLoadGenerator(RegistryScenario scenario) throws IOException {
    populate(scenario);
    startMix(scenario, GENERATOR_WARM_UP_RATE_FACTOR, GENERATOR_WARM_UP_IN_FLIGHT);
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
    all.addAll(latency("renew", "on an open keepalive stream", Request.RENEW));
    if (!renewalsOnly) {
      all.addAll(latency("get", "one key, linearizable", Request.GET));
      all.addAll(latency("list", "one service, linearizable", Request.LIST));
      all.addAll(latency("replace", "grant, put and revoke", Request.REPLACE));
      String delay = "from sending a put until a watcher receives it";
      all.addAll(percentiles("watch delay", delay, Period::watchDelay));
    }
    all.add(Figure.time("slowest response", "to any request", Period::slowestResponse));
    all.add(
        new Figure(
            "wakeups per request",
            "threads of all members",
            Unit.COUNT,
            period -> perRequest(period.wakeUps(), period)));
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
            + " with %d-byte records. %s Latency is measured"
            + " from each request's scheduled time. \"First minute\" is the first %d s on new"
            + " members, and \"warm\" is %d to %d s%s.%s",
        shape.clients(),
        TransientClients.SERVICES_PER_CLIENT,
        shape.services(),
        shape.instances(),
        shape.valueBytes(),
        describeRequests(shape),
        firstSeconds(),
        fleet.warmUpSeconds,
        fleet.warmUpSeconds + seconds,
        renewsPeriodically()
            ? ""
            : Text.format(", in which the targets take turns of %d s", stepSeconds()),
        restartsMember
            ? Text.format(
                " \"Restart\" is another %d s, in which a follower restarts and its clients"
                    + " gradually return to it.",
                seconds)
            : "");
  }

  private String describeRequests(RegistryShape shape) {
    if (!renewsPeriodically()) {
      return Text.format(
          "Requests arrive at random, %,d per second: %d%% lease renewals, %d%% lists, %d%% gets"
              + " and %d%% instance replacements.",
          rate(),
          Request.RENEW.percent,
          Request.LIST.percent,
          Request.GET.percent,
          Request.REPLACE.percent);
    }
    String renewals =
        Text.format(
            "Each instance renews its %d s lease every %s s, which makes %,.0f renewals per"
                + " second.",
            shape.ttlSeconds(),
            Text.decimal(shape.renewalPeriodSeconds()),
            shape.instances() / shape.renewalPeriodSeconds());
    return renewalsOnly
        ? renewals
        : Text.format(
            "%s In addition, %d lists, %d gets and %d instance replacements per second arrive at"
                + " random.",
            renewals,
            rate() * Request.LIST.percent / 100,
            rate() * Request.GET.percent / 100,
            rate() * Request.REPLACE.percent / 100);
  }
}

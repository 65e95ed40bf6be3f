package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;

import io.mooring.bench.Sampler.Period;
import io.mooring.bench.load.ClientPool.PhaseListener;
import io.mooring.bench.load.OpenLoopTraffic.Request;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.load.TransientClients;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.PrefixQuotas;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The mode of {@link FleetBench} that alternates between several loads on the same members. The
 * members warm up only once, and loads that are compared see the same noise.
 */
final class FleetLoads {

  private static final int MAX_IN_FLIGHT = 1_000;
  private static final int EXTRA_WATCHES_PER_CLIENT = 9 * TransientClients.SERVICES_PER_CLIENT;
  private static final int QUOTAS = 1_000;
  private static final int NEIGHBOR_WRITES_PER_SECOND = 500;
  private static final int UNREACHED_WRITES_PER_SECOND = 1_000_000;

  /** A new quota allows a burst of ten seconds' writes. The neighbor first uses up nearly all. */
  private static final double BURST_SECONDS = 9.8;

  enum Load {
    NORMAL(500, null, "requests of the normal load"),
    LISTS(4_000, Request.LIST, "linearizable lists"),
    STARTUPS(200, null, "client startups"),
    DEPLOYS(50, Request.REPLACE, "instance replacements"),
    WATCHERS(50, Request.REPLACE, "instance replacements, with ten times the watchers"),
    NEIGHBOR(50, Request.REPLACE, "instance replacements, while a limited team floods the cluster"),
    PUTS(0, null, "puts at full speed"),
    QUOTAS(0, null, "puts at full speed, under 1,000 quotas");

    /** The default rate per second; 0 for a closed loop. */
    private final int rate;

    /** The only kind of request in the load, if there is one. */
    private final @Nullable Request request;

    private final String operations;

    Load(int rate, @Nullable Request request, String operations) {
      this.rate = rate;
      this.request = request;
      this.operations = operations;
    }

    String title() {
      return name().charAt(0) + name().substring(1).toLowerCase(Locale.ROOT);
    }
  }

  @Option(
      names = "--loads",
      split = ",",
      paramLabel = "LOAD,...",
      description =
          "Alternate between these loads on the same members: normal, lists, startups, deploys,"
              + " watchers, neighbor, puts or quotas")
  private List<Load> loads = new ArrayList<>();

  private final FleetBench fleet;

  FleetLoads(FleetBench fleet) {
    this.fleet = fleet;
  }

  boolean isEnabled() {
    return !loads.isEmpty();
  }

  /** Warms up a target with all loads, measures every round, and stops it. */
  void measure(Turn turn) throws IOException {
    try (RegistryScenario scenario = fleet.prepare(turn)) {
      FleetBench.populate(scenario);
      fleet.progress.startStep("warming up " + turn.name);
      IntPredicate warmingUp = Waits.during(fleet.warmUpSeconds);
      for (int i = 0; i < loads.size() || warmingUp.test(i); i++) {
        var _ = run(loads.get(i % loads.size()), scenario);
      }
      turn.runAndMeasureInterference(() -> measureRounds(turn, scenario));
    }
    turn.target.servers().killAndForget();
  }

  private int measureRounds(Turn turn, RegistryScenario scenario) throws IOException {
    fleet.rounds.forEach(
        fleet.name(),
        turn.name,
        round -> {
          for (Load load : Rounds.order(round, loads)) {
            report(load, turn, run(load, scenario));
          }
        });
    return fleet.rounds.count();
  }

  /**
   * One run of a load.
   *
   * @param count the number of operations that completed
   * @param neighbor the neighbor's puts; null in other loads
   */
  private record Result(Period period, double count, @Nullable Recorder neighbor) {}

  /** Prepares the cluster for a load, runs it, and undoes the preparation. */
  private Result run(Load load, RegistryScenario scenario) throws IOException {
    ConnectedTarget target = scenario.cluster;
    PrefixQuotas quotas = new PrefixQuotas(target.endpoint(), target.admin);
    Result result;
    try (TransientClients clients = fleet.transientClients(scenario)) {
      switch (load) {
        case WATCHERS ->
            await(clients.keepWatching(scenario.shape.clients(), EXTRA_WATCHES_PER_CLIENT));
        // Each prefix covers ten of the benchmark's keys, and no limit is ever reached.
        case QUOTAS ->
            quotas.set(
                IntStream.range(0, QUOTAS).mapToObj(i -> Text.format("bench/%09d", i)).toList(),
                UNREACHED_WRITES_PER_SECOND);
        case NEIGHBOR -> quotas.set(List.of("bench/"), NEIGHBOR_WRITES_PER_SECOND);
        default -> {}
      }
      ConnectedTarget.awaitIdle(List.of(target));
      if (load == Load.NEIGHBOR) {
        var _ =
            target.putWithoutCompaction(
                0,
                2 * fleet.seconds,
                (elapsed, accepted) ->
                    accepted >= NEIGHBOR_WRITES_PER_SECOND * (BURST_SECONDS + elapsed));
      }
      result = sample(load, scenario, clients);
    }
    scenario.verify(target.name());
    if (load == Load.QUOTAS || load == Load.NEIGHBOR) {
      quotas.deleteAll();
    }
    if (load.rate == 0 || load == Load.NEIGHBOR) {
      target.compactAll();
    }
    return result;
  }

  private Result sample(Load load, RegistryScenario scenario, TransientClients clients)
      throws IOException {
    ConnectedTarget target = scenario.cluster;
    Sampler sampler = new Sampler(scenario, fleet.progress);
    if (load.rate == 0) {
      Recorder puts = target.putWithoutCompaction(0, fleet.seconds, PhaseListener.NONE);
      fleet.warnings.addAll(target.failureWarnings(puts));
      return new Result(sampler.next(0), (double) puts.succeededCalls(), null);
    }
    if (load == Load.STARTUPS) {
      int count = await(clients.runStartups(rate(load), fleet.seconds));
      return new Result(sampler.next(0), count, null);
    }
    scenario.traffic.start(load.request, rate(load), MAX_IN_FLIGHT);
    @Nullable Recorder neighbor = null;
    if (load == Load.NEIGHBOR) {
      neighbor = target.putWithoutCompaction(0, fleet.seconds, PhaseListener.NONE);
    } else {
      Waits.pause((long) (fleet.seconds * 1e3));
    }
    scenario.stopTraffic(target.name());
    Period period = sampler.next(0);
    return new Result(period, period.responses() * period.seconds(), neighbor);
  }

  private int rate(Load load) {
    return fleet.rate > 0 ? fleet.rate : load.rate;
  }

  private void report(Load load, Turn turn, Result result) throws IOException {
    MetricTable metrics = fleet.metrics;
    Period period = result.period;
    double perSecond = result.count / period.seconds();
    turn.record(metrics.rate(load.title() + ": completed", load.operations), perSecond);
    if (load.rate == 0) {
      double micros = 1e4 * period.cpuWithoutJit(0, fleet.members.count()) / perSecond;
      turn.record(
          metrics.time(load.title() + ": CPU time per put", "all voters, without JIT"), micros);
    } else {
      fleet.addCpuByRole(metrics, load.title(), turn.name, turn.target.leader(), period);
    }
    if (load.request != null) {
      turn.record(
          metrics.time(load.title() + ": p99", load.operations), period.latency(load.request, 99));
    }
    if (result.neighbor != null) {
      long rejected = result.neighbor.failedCalls();
      turn.record(
          metrics.rate("Neighbor: accepted puts", "of the limited team").unranked(),
          result.neighbor.succeededCalls() / fleet.seconds);
      turn.record(
          metrics.rate("Neighbor: rejected puts", "of the limited team").unranked(),
          rejected / fleet.seconds);
    }
    fleet.addDetails(load.title(), turn.name, period);
  }

  String describe() {
    StringBuilder text =
        new StringBuilder(
            Text.format(
                "%,d clients with one connection each register %,d instances and watch %d services"
                    + " each. The loads take turns of %s s on the same members.",
                fleet.shape().clients(),
                fleet.instances,
                TransientClients.SERVICES_PER_CLIENT,
                Text.decimal(fleet.seconds)));
    for (Load load : loads) {
      String rate = load.rate == 0 ? "" : Text.format(", at %,d per second", rate(load));
      text.append(" %s: %s%s.".formatted(load.title(), load.operations, rate));
    }
    return text.toString();
  }
}

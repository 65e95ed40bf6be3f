package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;
import static io.mooring.bench.load.RegistryShape.DEFAULT_TTL_SECONDS;

import io.mooring.bench.Sampler.Period;
import io.mooring.bench.load.OpenLoopTraffic.Backlog;
import io.mooring.bench.load.OpenLoopTraffic.Request;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Finds how many instances a cluster keeps alive, by adding instances until it no longer does. */
@Command(
    name = "capacity",
    header = "How many instances a cluster keeps alive",
    description =
        "Registers more and more instances, which renew their leases at the default TTL, until a"
            + " lease expires or renewals fall behind. Reports the largest size that held, and"
            + " whether the cluster or the load generator was the limit. Add --production for TLS"
            + " and authentication.")
final class CapacityBench extends RegistryPreset {

  /** What ended the search. */
  enum Limit {
    EXPIRY("a lease expired"),
    BACKLOG("renewals fell behind"),
    REGISTRATION("registration timed out"),
    EXIT("a member exited"),
    GENERATOR("the load generator fell behind");

    final String text;

    Limit(String text) {
      this.text = text;
    }
  }

  private static final double MAX_BACKLOG_SECONDS = 1;

  /**
   * The backlog must exceed its limit in this many samples, so that a single pause is no failure.
   */
  private static final int BACKLOG_SAMPLES = 5;

  private static final int REGISTRATION_TIMEOUT_SECONDS = 120;

  private static final List<Figure> FIGURES =
      List.of(
          Figure.time("Renewal, p99", "at that size", it -> it.latency(Request.RENEW, 99)),
          Figure.cpu("CPU", "all members at that size", Period::cpu),
          Figure.cpu("Load generator CPU", "at that size", Period::generatorCpu),
          new Figure("Anonymous RSS", "all members at that size", Unit.BYTES, Period::memory));

  @Option(names = "--max-instances", description = "Size at which the search ends [500000]")
  private int maxInstances = 500_000;

  @Option(
      names = "--seconds",
      description = "Time for which each size must hold. Less than the TTL can miss expiries [15s]")
  private int seconds = DEFAULT_TTL_SECONDS;

  private final Metric keptAlive =
      metrics.getOrAdd(
          new Metric("Instances kept alive", "the largest size that held", Unit.COUNT, true));
  private final Metric failedSize =
      metrics.getOrAdd(
          new Metric("First size that failed", "and why", Unit.COUNT, true).unranked());

  /**
   * The result of one size.
   *
   * @param limit null if the size held
   */
  private record Trial(Period period, @Nullable Limit limit) {}

  CapacityBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS, 5_000);
    uses(members, rounds);
    defaultMembers = 3;
    loadsKeys = true;
    rounds.setDefault(1);
  }

  @Override
  void validateOptions() {
    if (instances > maxInstances) {
      throw new IllegalArgumentException(
          "the search starts at --instances, so that must not exceed --max-instances");
    }
  }

  @Override
  RegistryShape shape() {
    return RegistryShape.growing(maxInstances);
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.killAllTargets();
    turn.target.startEmpty();
    try (RegistryScenario scenario = RegistryScenario.withManyClients(this, turn.target)) {
      scenario.connect();
      await(scenario.clients.watch());
      turn.runAndMeasureInterference(() -> search(turn, scenario));
    }
    turn.target.servers().killAndForget(); // they are overloaded, or about to expire every lease
  }

  /** Tries growing sizes, reports the results, and returns the largest size that held. */
  private int search(Turn turn, RegistryScenario scenario) throws IOException {
    int held = 0;
    int size = instances;
    @Nullable Period heldPeriod = null;
    @Nullable Limit limit = null;
    while (limit == null && held < maxInstances) {
      progress.startStep(Text.format("%s: %,d instances", turn.name, size));
      Trial trial = growAndHold(scenario, held, size);
      limit = trial.limit;
      if (limit == null) {
        held = size;
        heldPeriod = trial.period;
        size = Math.min(maxInstances, nextSize(size, heldPeriod));
      }
    }
    turn.record(keptAlive, held);
    if (limit != null) {
      failedSize.add(turn.name, size).note(turn.name, limit.text);
    }
    if (heldPeriod != null) {
      for (Figure figure : FIGURES) {
        figure.addTo(metrics, figure.title(), turn.name, heldPeriod).unranked();
      }
    }
    warnIfInconclusive(turn.name, held, limit);
    return held;
  }

  /** Doubles the size while more than half of the machine is idle, and otherwise adds half. */
  private static int nextSize(int size, Period period) {
    double halfOfMachinePercent = 50.0 * Runtime.getRuntime().availableProcessors();
    boolean hasRoom = period.cpu() + period.generatorCpu() < halfOfMachinePercent;
    return size + (hasRoom ? size : Math.ceilDiv(size, 2));
  }

  private Trial growAndHold(RegistryScenario scenario, int from, int size) throws IOException {
    scenario.traffic.renewPeriodically(size);
    CompletableFuture<Void> registered = scenario.clients.register(from, size);
    Sampler sampler = new Sampler(scenario, progress);
    List<Sampler.Step> steps = new ArrayList<>();
    List<Backlog> backlogs = new ArrayList<>();
    @Nullable Limit limit = null;
    for (int second = 0; limit == null && steps.size() < seconds; second++) {
      boolean isHolding = registered.isDone();
      try {
        Period period = sampler.next(1);
        steps.addAll(isHolding ? period.steps() : List.of());
      } catch (IOException e) {
        if (scenario.cluster.servers().exitLog() == null) {
          throw e;
        }
        warnings.add(String.valueOf(e.getMessage())); // quotes the member's log
        return new Trial(new Period(steps), Limit.EXIT);
      }
      backlogs.add(await(scenario.traffic.backlog()));
      if (await(scenario.clients.outcome(0)).expired() > 0) {
        limit = Limit.EXPIRY;
      } else if (!isHolding && second >= REGISTRATION_TIMEOUT_SECONDS) {
        limit = Limit.REGISTRATION;
      }
    }
    return new Trial(new Period(steps), judge(limit, backlogs));
  }

  /**
   * Decides whether a size held, and if not, who is to blame.
   *
   * @param failure what ended the trial early, if anything
   * @param backlogs one sample for each second of the trial; not empty
   * @return null if the size held
   */
  static @Nullable Limit judge(@Nullable Limit failure, List<Backlog> backlogs) {
    Backlog smallest =
        backlogs.reversed().stream()
            .limit(BACKLOG_SAMPLES)
            .min(Comparator.comparingDouble(Backlog::seconds))
            .orElseThrow();
    if (failure == null && smallest.seconds() <= MAX_BACKLOG_SECONDS) {
      return null;
    }
    // An expiry can be the result of an earlier stall, from which the generator has recovered.
    boolean starvedALease =
        failure == Limit.EXPIRY
            && backlogs.stream().anyMatch(it -> it.unsentSeconds() > DEFAULT_TTL_SECONDS / 3.0);
    if (starvedALease || smallest.unsentSeconds() > MAX_BACKLOG_SECONDS / 2) {
      return Limit.GENERATOR;
    }
    return failure == null ? Limit.BACKLOG : failure;
  }

  private void warnIfInconclusive(String target, int held, @Nullable Limit limit) {
    if (limit == null || limit == Limit.GENERATOR) {
      warnings.add(
          Text.format(
              "%s: the limit was %s, not the cluster, which may keep more than %,d instances"
                  + " alive.",
              target, limit == null ? "--max-instances" : "the load generator", held));
    }
    if (held == 0) {
      warnings.add(target + ": the first size failed; start with fewer --instances.");
    }
  }

  @Override
  String describe() {
    RegistryShape shape = shape();
    return Text.format(
        "%,d clients with one connection each register %,d instances, and then more in steps, up to"
            + " %,d. Each instance has a %d-byte record and a lease with a TTL of %d s, which it"
            + " renews three times per TTL. A size holds if no lease expires within %d s, and"
            + " renewals end up at most %s s behind schedule.",
        shape.clients(),
        instances,
        maxInstances,
        shape.valueBytes(),
        shape.ttlSeconds(),
        seconds,
        Text.decimal(MAX_BACKLOG_SECONDS));
  }
}

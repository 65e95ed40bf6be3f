package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.RetryStorm;
import io.mooring.bench.report.Metric;
import io.mooring.bench.target.Recipients;
import io.mooring.loadclient.GrpcConnector;
import java.io.IOException;
import java.util.Arrays;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Sends puts at twice a cluster's peak throughput while instances renew their leases. */
@Command(
    name = "overload",
    header = "Behavior at twice the cluster's capacity, with clients that retry",
    description =
        "Measures peak put throughput, then offers twice that rate, and finally half. A put that"
            + " gets no response within one second is retried up to twice. Meanwhile, 1,000 leases"
            + " with a TTL of 5 s are kept alive.")
final class OverloadBench extends Workload {

  private static final int SATURATING_CLIENTS = 4_096;
  private static final int RECOVERY_SECONDS = 9;
  private static final RegistryShape REGISTRY_SHAPE =
      RegistryShape.quiet(1_000, 10, 10, RegistryShape.Style.JAVA).withTtl(5);

  @Option(
      names = "--seconds",
      description = "Duration of the warm-up, the peak phase and the overload, each [20s]")
  private int seconds = 20;

  @Option(names = "--retry-refused", description = "Also retry rejected puts, after one second")
  private boolean retriesRefused;

  private final Metric peak = metrics.rate("Best throughput", "4,096 clients");
  private final Metric offered =
      metrics.percent(
          "Offered",
          "as a percentage of peak, including retries; below 200%, the load generator was the"
              + " bottleneck");
  private final Metric goodput =
      metrics.percent(
          "Under overload", "puts completed within the deadline, as a percentage of peak");
  private final Metric recovery = metrics.time("Recovery", "until puts stop failing");
  private final Metric elections = metrics.count("Elections", "must be 0");
  private final Metric expired = metrics.count("Expired leases", "must be 0");

  OverloadBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, cluster, compaction, rounds);
    defaultMembers = 3;
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    // The instances stand for other programs, whose renewals the puts' event loops must not delay.
    try (GrpcConnector instances = turn.target.connector.withOwnLoop();
        RegistryScenario scenario =
            new RegistryScenario(this, turn.target, instances, REGISTRY_SHAPE)) {
      scenario.populate();
      overload(turn);
      turn.record(expired, await(scenario.clients.outcome(1)).expired());
      await(scenario.clients.finish());
    }
  }

  private void overload(Turn turn) throws IOException {
    Timeline puts = new Timeline(progress);
    try (ClientPool load =
        ClientPool.connect(
            turn.target.connector,
            turn.target.recipients(),
            turn.target.keySpace,
            SATURATING_CLIENTS,
            1)) {
      load.run(
          Mix.parse("put", turn.target.keySpace),
          0,
          2 * seconds,
          turn.target.withPeriodicCompaction(2 * seconds, puts));
    }
    double peakRate = puts.rate(seconds, 2 * seconds);
    double[] rates =
        IntStream.range(0, seconds + RECOVERY_SECONDS)
            .mapToDouble(second -> second < seconds ? 2 * peakRate : peakRate / 2)
            .toArray();
    long termBefore = term(turn);

    RetryStorm.Outcome storm =
        RetryStorm.run(
            turn.target.connector,
            turn.target.recipients(),
            Mix.parse("put", turn.target.keySpace),
            rates,
            retriesRefused,
            turn.target.withPeriodicCompaction(rates.length, ClientPool.PhaseListener.NONE));
    int recoveredAtSecond =
        IntStream.range(seconds, rates.length)
                .filter(second -> storm.failed()[second] > 0)
                .max()
                .orElse(seconds - 1)
            + 1;
    turn.record(peak, peakRate);
    turn.record(offered, percentOf(peakRate, storm.sent()));
    turn.record(goodput, percentOf(peakRate, storm.succeeded()));
    turn.record(recovery, 1e6 * (recoveredAtSecond - seconds));
    turn.record(elections, term(turn) - termBefore);
  }

  private double percentOf(double rate, long[] countsBySecond) {
    return 100.0 * Arrays.stream(countsBySecond, 0, seconds).sum() / Math.max(1, seconds * rate);
  }

  private static long term(Turn turn) throws IOException {
    return Recipients.status(turn.target.recipients().get(0), turn.target.admin).getRaftTerm();
  }

  @Override
  String describe() {
    return "Puts are sent at twice the peak rate for %s s and then at half of it for %s s, on %s.%s"
        .formatted(seconds, RECOVERY_SECONDS, store.data().describe(), cluster.describe());
  }
}

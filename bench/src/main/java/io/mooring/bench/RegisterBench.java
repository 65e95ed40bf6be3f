package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;

import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures a registry's first seconds on new members, when instances register in watched services.
 */
@Command(
    name = "register",
    header = "Registration time on new members, with watchers",
    description =
        "Starts new members for each round, registers the instances of up to 100 watched services,"
            + " and then updates them at a low rate.")
final class RegisterBench extends RegistryPreset {

  private static final int CHANGES_PER_SECOND = 50;
  private static final int TIMEOUT_SECONDS = 300;

  @Option(
      names = "--watchers",
      description = "Number of watchers, each following one service [200]")
  private int watchers = 200;

  @Option(names = "--seconds", description = "Duration of the updates after registration [3s]")
  private double seconds = 3;

  RegisterBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS, 1_000);
    uses(members, rounds);
  }

  @Override
  RegistryShape shape() {
    return RegistryShape.manyServices(instances, watchers, members.count());
  }

  @Override
  String describe() {
    return Text.format(
        "On new members, %,d instances of %d services register with one lease and one key each,"
            + " while %,d watchers follow one service each. Then %d instances per second are"
            + " updated.",
        instances, shape().services(), watchers, CHANGES_PER_SECOND);
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    turn.target.startEmpty();
    try (RegistryScenario scenario = new RegistryScenario(this, turn.target)) {
      RegistryClients registry = scenario.clients;
      await(registry.connect(scenario.shape.concurrency()));
      await(registry.watch());
      long startNs = System.nanoTime();
      await(registry.register());
      awaitWatchers(registry);
      turn.record(
          metrics.time("All instances register", "until all watchers have received them"),
          RegistryScenario.microsSince(startNs));
      Waits.await(registry.updateAtRate(CHANGES_PER_SECOND, seconds), seconds + TIMEOUT_SECONDS);
      Histogram samples = awaitWatchers(registry);
      turn.recordLatencies(samples);
      turn.record(
          metrics.time("Change to last watcher", "median"), samples.getValueAtPercentile(50));
    }
  }

  private static Histogram awaitWatchers(RegistryClients registry) throws IOException {
    RegistryClients.Outcome outcome = await(registry.outcome(TIMEOUT_SECONDS));
    if (outcome.missed() > 0) {
      throw new IOException(Text.format("watchers missed %,d events", outcome.missed()));
    }
    return outcome.latencies();
  }
}

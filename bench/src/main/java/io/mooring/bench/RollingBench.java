package io.mooring.bench;

import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Metric;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Restarts the members one at a time while the cluster runs at half of its peak throughput. */
@Command(
    name = "rolling",
    header = "A rolling restart at half of peak throughput",
    description =
        "Measures each target's peak throughput, then sends half that rate while restarting the"
            + " members one at a time. Each member gets its share of the clients back as soon as it"
            + " is ready.")
final class RollingBench extends Workload {
  private static final String MIX = "put=3,compare-and-put=1,get=4,renew-each=2";
  private static final int PAUSE_SECONDS = 4;
  private static final int MAX_SECONDS = 600;

  @Option(
      names = "--warm-up",
      description = "Time under full load; its second half determines peak throughput [16s]")
  private double fullSeconds = 16;

  private final Metric slowest = metrics.rate("Slowest second", "requests");
  private final Metric offered = metrics.rate("Offered", "half of peak throughput");
  private final Metric failed = metrics.count("Failed requests", "not retried");
  private final Metric duration = metrics.time("All restarts", "including the pauses");
  private final Metric timeline = timelines.rate("Requests", "successful");

  RollingBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, members, compaction, rounds);
    defaultMembers = 3;
    stepSeconds = 1;
  }

  @Override
  void validateOptions() {
    members.requireCluster(name());
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    Mix mix = Mix.parse(MIX, turn.target.keySpace);
    Timeline full = turn.saturate(MIX, fullSeconds);
    double rate = Math.max(1, full.rate(fullSeconds / 2.0, fullSeconds) / 2);

    Timeline responses = new Timeline(progress);
    long startNs = System.nanoTime();
    FutureTask<Long> restarts = new FutureTask<>(() -> restartAll(turn));
    new Thread(restarts, "restarts").start();
    Recorder phase =
        turn.target.run(
            mix,
            rate,
            MAX_SECONDS,
            (elapsed, count) -> responses.mayStop(elapsed, count) || restarts.isDone());
    double seconds = (Waits.await(restarts, 1) - startNs) / 1e9;
    turn.target.takeCompactionWarnings(); // discard: compaction fails on a stopped member

    List<Double> rates =
        IntStream.range(0, (int) seconds).mapToObj(i -> responses.rate(i, i + 1)).toList();
    turn.record(slowest, Collections.min(rates));
    turn.record(offered, rate);
    turn.record(failed, phase.failedCalls());
    turn.record(duration, seconds * 1e6);
    if (timeline.values(turn.name).isEmpty()) {
      rates.forEach(each -> turn.record(timeline, each));
    }
  }

  /** Restarts each member in turn, and returns the {@link System#nanoTime} at which it finished. */
  private long restartAll(Turn turn) throws IOException {
    for (int member = 0; member < members.count(); member++) {
      new MaintenanceOperations(turn.target).restart(member);
      turn.target.clientPool().rebalance();
      Waits.pause(1_000L * PAUSE_SECONDS);
    }
    return System.nanoTime();
  }

  @Override
  String describe() {
    return "%s send %s, on %s. Each member is stopped %s s after the previous one is ready again."
        .formatted(clients.describe(), MIX, store.data().describe(), PAUSE_SECONDS);
  }
}

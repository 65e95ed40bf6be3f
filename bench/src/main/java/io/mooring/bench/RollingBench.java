package io.mooring.bench;

import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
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
final class RollingBench extends RoundsWorkload {
  private static final String MIX = "put=3,compare-and-put=1,get=4,renew-each=2";
  private static final int PAUSE_SECONDS = 4;
  private static final int MAX_SECONDS = 600;

  @Option(
      names = "--warm-up",
      description = "Time under full load; its second half determines peak throughput [16s]")
  private double fullSeconds = 16;

  private final Metric slowest = Metric.rate("Slowest second", "requests");
  private final Metric offered = Metric.rate("Offered", "half of peak throughput");
  private final Metric failed = Metric.count("Failed requests", "not retried");
  private final Metric duration = Metric.time("All restarts", "including the pauses");
  private final Metric timeline = Metric.rate("Requests", "successful");

  RollingBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, members, compaction, roundRunner);
    defaultMembers = 3;
  }

  @Override
  void validateOptions() {
    members.requireCluster(name());
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    ConnectedTarget.awaitIdle(allTargets);
    Mix mix = Mix.parse(MIX, connectedTarget.keySpace);
    Timeline full = new Timeline(progress);
    warnings.addAll(
        connectedTarget.failureWarnings(connectedTarget.run(mix, 0, fullSeconds, full)));
    double rate = Math.max(1, full.rate(fullSeconds / 2.0, fullSeconds) / 2);

    Timeline responses = new Timeline(progress);
    long startNs = System.nanoTime();
    FutureTask<Long> restarts = new FutureTask<>(() -> restartAll(connectedTarget));
    new Thread(restarts, "restarts").start();
    Recorder phase =
        connectedTarget.run(
            mix,
            rate,
            MAX_SECONDS,
            (elapsed, count) -> responses.mayStop(elapsed, count) || restarts.isDone());
    double seconds = (Waits.await(restarts, 1) - startNs) / 1e9;
    connectedTarget.takeCompactionWarnings(); // discard: compaction fails on a stopped member

    String target = connectedTarget.name();
    List<Double> rates =
        IntStream.range(0, (int) seconds).mapToObj(i -> responses.rate(i, i + 1)).toList();
    slowest.add(target, Collections.min(rates));
    offered.add(target, rate);
    failed.add(target, phase.failures().values().stream().mapToDouble(count -> count).sum());
    duration.add(target, seconds * 1e6);
    if (timeline.values(target).isEmpty()) {
      rates.forEach(each -> timeline.add(target, each));
    }
  }

  /** Restarts each member in turn, and returns the {@link System#nanoTime} at which it finished. */
  private long restartAll(ConnectedTarget connectedTarget) throws IOException {
    for (int member = 0; member < members.count(); member++) {
      new MaintenanceOperations(connectedTarget).restart(member);
      connectedTarget.clientPool().rebalance();
      Waits.pause(1_000L * PAUSE_SECONDS);
    }
    return System.nanoTime();
  }

  @Override
  Section report() {
    String description =
        "%s send %s, on %s. Each member is stopped %s s after the previous one is ready again."
            .formatted(clients.describe(), MIX, store.data().describe(), PAUSE_SECONDS);
    return section(description, List.of(slowest, offered, failed, duration))
        .withCurves(new Section.Curves(Map.of(), List.of(timeline), 1_000));
  }
}

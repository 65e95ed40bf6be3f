package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Kills all members of a target, restarts them, and measures the time until a put succeeds. */
@Command(
    name = "restart",
    header = "Recovery time after all members are killed",
    description =
        "Kills all members with SIGKILL right after a period of puts, restarts them, and measures"
            + " the time until a put succeeds. Then repeats this with idle members.")
final class RestartBench extends RoundsWorkload {

  @Option(names = "--seconds", description = "Time to send puts before the kill [3s]")
  private double seconds = 3;

  private final Metric recoveryUnderLoad =
      Metric.time(
          "Back after a crash", "from the restart after SIGKILL to the first successful put");
  private final Metric recoveryWhenIdle =
      Metric.time("The same at rest", "killed again a few seconds later");

  RestartBench(WorkloadContext context) {
    super(context, Scope.STARTED_SERVERS);
    uses(store, clients, cluster, compaction, roundRunner);
    supportsProduction = false;
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    if (connectedTarget.target instanceof LocalServers) {
      connectedTarget.put(seconds, ClientPool.PhaseListener.NONE);
      recoveryUnderLoad.add(connectedTarget.name(), restart(connectedTarget) / 1_000.0);
      Waits.pause(SizeBench.SETTLE_MS);
      recoveryWhenIdle.add(connectedTarget.name(), restart(connectedTarget) / 1_000.0);
      connectedTarget.awaitRestart();
      connectedTarget.takeCompactionWarnings(); // discard: the kill may have aborted a compaction
      ConnectedTarget.awaitIdle(allTargets);
    }
  }

  @Override
  Section report() {
    String description =
        "All members were killed right after %s s of puts from %s. The store holds %s.%s"
            .formatted(
                Text.decimal(seconds),
                clients.describe(),
                store.data().describe(),
                cluster.describe());
    return section(description, List.of(recoveryUnderLoad, recoveryWhenIdle));
  }

  private static long restart(ConnectedTarget connectedTarget) throws IOException {
    LocalServers servers = connectedTarget.servers();
    servers.killAll();
    long startNs = System.nanoTime();
    servers.startAll();
    connectedTarget.awaitWrite(servers.endpoints().get(0));
    return System.nanoTime() - startNs;
  }
}

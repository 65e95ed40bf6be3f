package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Kills all members of a target, restarts them, and measures the time until a put succeeds. */
@Command(
    name = "restart",
    header = "Recovery time after all members are killed",
    description =
        "Kills all members with SIGKILL right after a period of puts, restarts them, and measures"
            + " the time until a put succeeds. Then repeats this with idle members.")
final class RestartBench extends Workload {

  @Option(names = "--seconds", description = "Time to send puts before the kill [3s]")
  private double seconds = 3;

  private final Metric recoveryUnderLoad =
      metrics.time(
          "Back after a crash", "from the restart after SIGKILL to the first successful put");
  private final Metric recoveryWhenIdle =
      metrics.time("The same at rest", "killed again a few seconds later");

  RestartBench(WorkloadContext context) {
    super(context, Scope.STARTED_SERVERS);
    uses(store, clients, cluster, compaction, rounds);
    supportsProduction = false;
  }

  @Override
  void measure(Turn turn) throws IOException {
    if (turn.target.isLocal()) {
      turn.target.put(seconds, ClientPool.PhaseListener.NONE);
      turn.record(recoveryUnderLoad, restart(turn) / 1_000.0);
      Waits.pause(SizeBench.SETTLE_MS);
      turn.record(recoveryWhenIdle, restart(turn) / 1_000.0);
      turn.target.awaitRestart();
      turn.target.takeCompactionWarnings(); // discard: the kill may have aborted a compaction
      turn.awaitIdle();
    }
  }

  @Override
  String describe() {
    return "All members were killed right after %s s of puts from %s. The store holds %s.%s"
        .formatted(
            Text.decimal(seconds), clients.describe(), store.data().describe(), cluster.describe());
  }

  private static long restart(Turn turn) throws IOException {
    LocalServers servers = turn.target.servers();
    servers.killAll();
    long startNs = System.nanoTime();
    servers.startAll();
    turn.target.awaitWrite(servers.endpoints().get(0));
    return System.nanoTime() - startNs;
  }
}

package io.mooring.bench;

import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.Endpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Kills the leader, waits until another member accepts a put, and measures the new leader's initial
 * throughput. That member has only been a follower, so the JIT has not yet compiled its leader code
 * paths.
 */
@Command(
    name = "failover",
    header = "Write downtime after the leader is killed",
    description =
        "Kills the leader with SIGKILL, measures the time until another member accepts a put, and"
            + " then measures the new leader's initial throughput. Requires --members 3.")
final class FailoverBench extends RoundsWorkload {
  private static final int NEW_LEADER_SECONDS = 2;

  @Option(names = "--warm-up", description = "Time to send puts before each kill [15s]")
  private double warmUpSeconds = 15;

  private final Metric outage =
      Metric.time("Without writes", "from SIGKILL to the first successful put");
  private final Metric oldLeaderRate = Metric.rate("Old leader", "puts");
  private final Metric newLeaderRate =
      Metric.rate("New leader", "puts, one to two seconds after the first successful put");

  FailoverBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, compaction, roundRunner);
  }

  @Override
  void validateOptions() {
    cluster.members().requireCluster(name());
  }

  @Override
  Section report() {
    String description =
        ("The leader is killed after %s s of puts from %s, on %s.%s The new leader shares the"
                + " machine with one fewer follower.")
            .formatted(
                Text.decimal(warmUpSeconds),
                clients.describe(),
                store.data().describe(),
                cluster.describe());
    return section(description, List.of(outage, oldLeaderRate, newLeaderRate));
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    ConnectedTarget.awaitIdle(allTargets);
    LocalServers servers = connectedTarget.servers();
    oldLeaderRate.add(servers.name(), rateInLastSecond(connectedTarget, warmUpSeconds));
    int leader = connectedTarget.leader();
    List<Endpoint> survivors = new ArrayList<>(servers.endpoints());
    survivors.remove(leader);
    long killedNs = System.nanoTime();
    servers.kill(leader);
    connectedTarget.awaitWrite(survivors.get(0));
    outage.add(servers.name(), (System.nanoTime() - killedNs) / 1_000.0);
    connectedTarget.reconnectTo(survivors);
    newLeaderRate.add(servers.name(), rateInLastSecond(connectedTarget, NEW_LEADER_SECONDS));
    servers.startMember(leader);
    connectedTarget.awaitRestart();
    connectedTarget.awaitWrite(servers.endpoints().get(leader)); // wait until it has caught up
  }

  private double rateInLastSecond(ConnectedTarget connectedTarget, double seconds)
      throws IOException {
    Timeline puts = new Timeline(progress);
    warnings.addAll(connectedTarget.failureWarnings(connectedTarget.put(seconds, puts)));
    return puts.rate(Math.max(0, seconds - 1), seconds);
  }
}

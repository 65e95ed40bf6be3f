package io.mooring.bench;

import io.mooring.bench.report.Metric;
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
final class FailoverBench extends Workload {
  private static final int NEW_LEADER_SECONDS = 2;

  @Option(names = "--warm-up", description = "Time to send puts before each kill [15s]")
  private double warmUpSeconds = 15;

  private final Metric outage =
      metrics.time("Without writes", "from SIGKILL to the first successful put");
  private final Metric oldLeaderRate = metrics.rate("Old leader", "puts");
  private final Metric newLeaderRate =
      metrics.rate("New leader", "puts, one to two seconds after the first successful put");

  FailoverBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, compaction, rounds);
  }

  @Override
  void validateOptions() {
    cluster.members().requireCluster(name());
  }

  @Override
  String describe() {
    return ("The leader is killed after %s s of puts from %s, on %s.%s The new leader shares the"
            + " machine with one fewer follower.")
        .formatted(
            Text.decimal(warmUpSeconds),
            clients.describe(),
            store.data().describe(),
            cluster.describe());
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    LocalServers servers = turn.target.servers();
    turn.record(oldLeaderRate, rateInLastSecond(turn, warmUpSeconds));
    int leader = turn.target.leader();
    List<Endpoint> survivors = new ArrayList<>(servers.endpoints());
    survivors.remove(leader);
    long killedNs = System.nanoTime();
    servers.kill(leader);
    turn.target.awaitWrite(survivors.get(0));
    turn.record(outage, (System.nanoTime() - killedNs) / 1_000.0);
    turn.target.reconnectTo(survivors);
    turn.record(newLeaderRate, rateInLastSecond(turn, NEW_LEADER_SECONDS));
    servers.startMember(leader);
    turn.target.awaitRestart();
    turn.target.awaitWrite(servers.endpoints().get(leader)); // wait until it has caught up
  }

  private double rateInLastSecond(Turn turn, double seconds) throws IOException {
    return turn.saturate("put", seconds).rate(Math.max(0, seconds - 1), seconds);
  }
}

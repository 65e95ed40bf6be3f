package io.mooring.bench;

import io.mooring.bench.load.CheckedInstances;
import io.mooring.bench.load.DnsLoad;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the CPU cost of health checks on a three-member cluster, and how quickly a failed
 * instance is removed from DNS.
 */
@Command(
    name = "checks",
    header = "CPU cost of health checks, and failure detection time",
    description =
        "Three members run HTTP health checks on the instances. Measures their CPU time and how"
            + " quickly a failed instance is removed from DNS. Uses lmdb unless --engines is set.")
final class ChecksBench extends Workload {

  private static final int MEMBERS = 3;
  private static final int FAILING_INSTANCES = 10;

  @Option(
      names = "--instances",
      description = "Number of instances, each with one health check [10000]")
  private int instanceCount = 10_000;

  @Option(
      names = "--warm-up",
      description = "Time to run health checks before the first round [15s]")
  private double warmUpSeconds = 15;

  private final Metric probes = metrics.rate("Probes", "as counted by the instances");
  private final Metric cpu = metrics.count("CPU time, in % of a core", "all members combined");
  private final Metric toDns =
      metrics.time("Death to DNS", "worst case among instances that fail right after a check");

  ChecksBench(WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS);
    uses(rounds);
    schedule = Runner.Schedule.ONE_TURN;
  }

  @Override
  void measure(Turn turn) throws IOException {
    InetSocketAddress dns = LocalServers.freeDnsAddress();
    String allowLoopbackFlag = "--health-check-networks=127.0.0.1";
    List<List<String>> flags =
        new ArrayList<>(Collections.nCopies(MEMBERS, List.of(allowLoopbackFlag)));
    flags.set(0, new ArrayList<>(DnsLoad.serverFlags(dns)));
    flags.get(0).add(allowLoopbackFlag);
    try (ConnectedTarget cluster = turn.target.startVariant(name(), flags);
        CheckedInstances instances = new CheckedInstances(cluster.endpoint(), dns)) {
      measure(turn, cluster.processes(), instances);
    }
  }

  private void measure(Turn turn, List<Long> members, CheckedInstances instances)
      throws IOException {
    progress.startStep("checks: registering instances, " + turn.name);
    instances.register(instanceCount);
    Waits.pause((long) (1_000 * warmUpSeconds));
    rounds.forEach(
        "checks:",
        turn.name,
        round -> {
          double cpuMs = ProcessUsage.of(members).cpuMs();
          long count = instances.probeCount();
          Waits.pause(1_000L * CheckedInstances.INTERVAL_SECONDS);
          turn.record(
              cpu,
              (ProcessUsage.of(members).cpuMs() - cpuMs)
                  / 10.0
                  / CheckedInstances.INTERVAL_SECONDS);
          turn.record(
              probes,
              (double) (instances.probeCount() - count) / CheckedInstances.INTERVAL_SECONDS);
        });
    progress.startStep("checks: failing instances, " + turn.name);
    turn.record(toDns, instances.measureFailureDetection(FAILING_INSTANCES));
  }

  @Override
  String describe() {
    return Text.format(
        "Three members check %,d instances over HTTP every %d s, using a new connection for"
            + " each check.",
        instanceCount, CheckedInstances.INTERVAL_SECONDS);
  }
}

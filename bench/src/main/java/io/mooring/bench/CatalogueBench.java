package io.mooring.bench;

import io.mooring.bench.load.ChangeProbe;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.DnsLoad;
import io.mooring.bench.load.Instances;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LiveHeap;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the performance and overhead of the catalog and DNS. Each target gets two standalone
 * members with the same keys: one with the catalog and DNS enabled, and one without.
 */
@Command(
    name = "catalogue",
    header = "DNS throughput and the overhead of the catalog",
    description =
        "Measures DNS throughput, how long a change takes to reach DNS and the JSON API, and the"
            + " catalog's cost in heap and put throughput. Uses lmdb unless --engines is set.")
final class CatalogueBench extends Workload {

  private static final int LOAD_TIMEOUT_SECONDS = 300;

  /** The hot paths of DNS and the catalog are small, so the JIT compiles them quickly. */
  private static final int SHORT_WARM_UP_SECONDS = 2;

  @Option(names = "--instances", description = "Number of instances, 100 per service [100000]")
  private int instanceCount = 100_000;

  @Option(names = "--seconds", description = "Duration of each phase of a round [3s]")
  private double seconds = 3;

  private final Latencies latenciesToDns = new Latencies("Change propagation to DNS");

  private final Metric aQueries =
      Metric.rate("DNS answers, A", "each response lists all addresses of a service");
  private final Metric srvQueries =
      Metric.rate("DNS answers, SRV", "including the addresses of the targets");
  private final Metric gets =
      Metric.rate("Gets", "on the same member, alternating with DNS queries");
  private final Metric toDns = p99Metric("Change to DNS", "until a DNS response includes it");
  private final Metric toStream =
      p99Metric("Change to stream", "until a JSON API watch delivers it");
  private final Metric heapPerInstance =
      Metric.bytes(
          "Heap for an instance",
          "extra live heap compared with a member without a catalog, including DNS records");
  private final Metric putsWithCatalog =
      Metric.rate("Puts with catalogue", "to keys outside the catalog's prefixes");
  private final Metric putsWithoutCatalog =
      Metric.rate("Puts without catalogue", "alternating with the puts that have a catalog");

  CatalogueBench(WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS);
    uses(store, clients, compaction, roundRunner, warmUp);
  }

  private static Metric p99Metric(String title, String explanation) {
    return Metric.time(title + ", 99 %", "from sending the put " + explanation);
  }

  private Instances instances() {
    return new Instances(instanceCount);
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    String target = connectedTarget.name();
    progress.startStep(target + ": starting with and without the catalog");
    InetSocketAddress address = LocalServers.freeDnsAddress();
    try (ConnectedTarget withCatalog = start(connectedTarget, "on", DnsLoad.serverFlags(address));
        ConnectedTarget withoutCatalog =
            start(connectedTarget, "off", List.of("--catalogue=false"));
        DnsLoad dns = new DnsLoad(address, instances())) {
      dns.awaitAll(LOAD_TIMEOUT_SECONDS);
      measureHeap(target, withCatalog, withoutCatalog);
      measurePuts(target, withCatalog, withoutCatalog);
      measureResponses(target, withCatalog, dns);
      measureChanges(target, withCatalog, dns);
    }
  }

  @Override
  Section report() {
    String description =
        Text.format(
            "One member holds %,d instances of %,d services. DNS is queried over UDP with %d"
                + " concurrent queries and no rate limit. Gets and puts come from %s and use %s."
                + " Propagation is measured with %d sequential changes per second and no other"
                + " load.",
            instanceCount,
            instances().services(),
            DnsLoad.MAX_IN_FLIGHT,
            clients.describe(),
            store.data().describe(),
            ChangeProbe.CHANGES_PER_SECOND);
    Metric putsKept =
        new Metric(
                "Puts with it, in %",
                "as a percentage of the puts without a catalog", Unit.COUNT, true)
            .addQuotients(100, putsWithCatalog, putsWithoutCatalog);
    List<Metric> metrics =
        List.of(
            aQueries,
            srvQueries,
            gets,
            toDns,
            toStream,
            heapPerInstance,
            putsWithCatalog,
            putsWithoutCatalog,
            putsKept);
    return section(description, metrics).withLatencies(latenciesToDns);
  }

  private ConnectedTarget start(ConnectedTarget baseTarget, String suffix, List<String> flags)
      throws IOException {
    ConnectedTarget connectedTarget = baseTarget.startVariant(suffix, List.of(flags));
    connectedTarget.fill();
    connectedTarget.clientPool().register(instances());
    return connectedTarget;
  }

  private void measureHeap(
      String target, ConnectedTarget withCatalog, ConnectedTarget withoutCatalog) {
    progress.startStep("catalogue: heap, " + target);
    double with = LiveHeap.bytes(withCatalog.target.processes().get(0), warnings);
    double without = LiveHeap.bytes(withoutCatalog.target.processes().get(0), warnings);
    heapPerInstance.add(target, Math.max(0, with - without) / instanceCount);
  }

  private void measurePuts(
      String target, ConnectedTarget withCatalog, ConnectedTarget withoutCatalog)
      throws IOException {
    List<ConnectedTarget> both = List.of(withCatalog, withoutCatalog);
    for (ConnectedTarget connectedTarget : both) {
      // Warm up both for the same time, because a store with more history is slower.
      progress.startStep(connectedTarget.name() + ": warming up");
      connectedTarget.put(warmUp.maxSeconds(), ClientPool.PhaseListener.NONE);
      connectedTarget.takeCompactionWarnings(); // discard warnings from the warm-up
    }
    for (int round = 0; round < roundRunner.rounds(); round++) {
      roundRunner.announce("catalogue: puts", round, target);
      for (ConnectedTarget connectedTarget : Rounds.order(round, both)) {
        ConnectedTarget.awaitIdle(both);
        (connectedTarget.equals(withCatalog) ? putsWithCatalog : putsWithoutCatalog)
            .add(target, measureRate(connectedTarget, "put"));
      }
    }
  }

  private void measureResponses(String target, ConnectedTarget withCatalog, DnsLoad dns)
      throws IOException {
    Mix get = Mix.parse("get", withCatalog.keySpace);
    warmUp.run(
        withCatalog.target,
        listener -> withCatalog.clientPool().run(get, 0, warmUp.maxSeconds(), listener));
    for (DnsLoad.Type type : DnsLoad.Type.values()) {
      dns.run(type, Math.min(SHORT_WARM_UP_SECONDS, warmUp.maxSeconds()));
    }
    for (int round = 0; round < roundRunner.rounds(); round++) {
      roundRunner.announce("catalogue: DNS and gets", round, target);
      aQueries.add(target, measureRate(target, dns, DnsLoad.Type.A));
      srvQueries.add(target, measureRate(target, dns, DnsLoad.Type.SRV));
      gets.add(target, measureRate(withCatalog, "get"));
    }
  }

  private void measureChanges(String target, ConnectedTarget withCatalog, DnsLoad dns)
      throws IOException {
    try (ChangeProbe probe =
        new ChangeProbe(withCatalog.connector, withCatalog.endpoint(), instances(), dns)) {
      probe.run(Math.min(SHORT_WARM_UP_SECONDS, warmUp.maxSeconds()));
      for (int round = 0; round < roundRunner.rounds(); round++) {
        roundRunner.announce("catalogue: changes", round, target);
        ChangeProbe.Latencies latencies = probe.run(seconds);
        latenciesToDns.add(target, latencies.dns());
        toDns.add(target, (double) latencies.dns().getValueAtPercentile(99));
        toStream.add(target, (double) latencies.stream().getValueAtPercentile(99));
      }
    }
  }

  private double measureRate(ConnectedTarget connectedTarget, String operation) throws IOException {
    Mix mix = Mix.parse(operation, connectedTarget.keySpace);
    Recorder phase = connectedTarget.run(mix, 0, seconds, ClientPool.PhaseListener.NONE);
    warnings.addAll(connectedTarget.failureWarnings(phase));
    return phase.succeededCalls() / seconds;
  }

  private double measureRate(String target, DnsLoad dns, DnsLoad.Type type) throws IOException {
    DnsLoad.Outcome outcome = dns.run(type, seconds);
    if (outcome.failed() > 0) {
      warnings.add(
          Text.format(
              "%s: %,d DNS queries got an incomplete response or none.", target, outcome.failed()));
    }
    return outcome.perSecond();
  }
}

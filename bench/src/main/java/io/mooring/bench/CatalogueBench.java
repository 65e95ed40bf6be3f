package io.mooring.bench;

import io.mooring.bench.load.ChangeProbe;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.DnsLoad;
import io.mooring.bench.load.Instances;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LiveHeap;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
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

  @Option(
      names = "--region",
      paramLabel = "NAME",
      description = "Region of the member, to measure the cost of choosing local instances")
  private String region = "";

  private final Metric aQueries =
      metrics.rate("DNS answers, A", "each response lists all addresses of a service");
  private final Metric srvQueries =
      metrics.rate("DNS answers, SRV", "including the addresses of the targets");
  private final Metric gets =
      metrics.rate("Gets", "on the same member, alternating with DNS queries");
  private final Metric toDns = p99Metric("Change to DNS", "until a DNS response includes it");
  private final Metric toStream =
      p99Metric("Change to stream", "until a JSON API watch delivers it");
  private final Metric heapPerInstance =
      metrics.bytes(
          "Heap for an instance",
          "extra live heap compared with a member without a catalog, including DNS records");
  private final Metric putsWithCatalog =
      metrics.rate("Puts with catalogue", "to keys outside the catalog's prefixes");
  private final Metric putsWithoutCatalog =
      metrics.rate("Puts without catalogue", "alternating with the puts that have a catalog");

  CatalogueBench(WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS);
    uses(store, clients, compaction, rounds, warmUp);
    schedule = Runner.Schedule.ONE_TURN;
    latencies = new Latencies("Change propagation to DNS");
  }

  private Metric p99Metric(String title, String explanation) {
    return metrics.time(title + ", 99 %", "from sending the put " + explanation);
  }

  private Instances instances() {
    return new Instances(instanceCount);
  }

  @Override
  void measure(Turn turn) throws IOException {
    progress.startStep(turn.name + ": starting with and without the catalog");
    InetSocketAddress address = LocalServers.freeDnsAddress();
    try (ConnectedTarget withCatalog = start(turn.target, "on", DnsLoad.serverFlags(address));
        ConnectedTarget withoutCatalog = start(turn.target, "off", List.of("--catalogue=false"));
        DnsLoad dns = new DnsLoad(address, instances())) {
      dns.awaitAll(LOAD_TIMEOUT_SECONDS);
      measureHeap(turn, withCatalog, withoutCatalog);
      measurePuts(turn, withCatalog, withoutCatalog);
      measureResponses(turn, withCatalog, dns);
      measureChanges(turn, withCatalog, dns);
    }
  }

  @Override
  String describe() {
    return Text.format(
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
  }

  @Override
  List<Metric> mainMetrics() {
    List<Metric> all = new ArrayList<>(metrics.list());
    String explanation = "as a percentage of the puts without a catalog";
    all.add(
        new Metric("Puts with it, in %", explanation, Unit.COUNT, true)
            .addQuotients(100, putsWithCatalog, putsWithoutCatalog));
    return all;
  }

  private ConnectedTarget start(ConnectedTarget baseTarget, String suffix, List<String> flags)
      throws IOException {
    List<String> all = new ArrayList<>(flags);
    if (!region.isEmpty()) {
      all.add("--region=" + region);
    }
    ConnectedTarget member = baseTarget.startVariant(suffix, List.of(all));
    member.fill();
    member.clientPool().register(instances());
    return member;
  }

  private void measureHeap(Turn turn, ConnectedTarget withCatalog, ConnectedTarget withoutCatalog) {
    progress.startStep("catalogue: heap, " + turn.name);
    double with = LiveHeap.bytes(withCatalog.processes().get(0), warnings);
    double without = LiveHeap.bytes(withoutCatalog.processes().get(0), warnings);
    turn.record(heapPerInstance, Math.max(0, with - without) / instanceCount);
  }

  private void measurePuts(Turn turn, ConnectedTarget withCatalog, ConnectedTarget withoutCatalog)
      throws IOException {
    List<ConnectedTarget> both = List.of(withCatalog, withoutCatalog);
    for (ConnectedTarget member : both) {
      // Warm up both for the same time, because a store with more history is slower.
      progress.startStep(member.name() + ": warming up");
      member.put(warmUp.maxSeconds(), ClientPool.PhaseListener.NONE);
      member.takeCompactionWarnings(); // discard warnings from the warm-up
    }
    rounds.forEach(
        "catalogue: puts",
        turn.name,
        round -> {
          for (ConnectedTarget member : Rounds.order(round, both)) {
            ConnectedTarget.awaitIdle(both);
            Metric puts = member.equals(withCatalog) ? putsWithCatalog : putsWithoutCatalog;
            turn.record(puts, measureRate(member, "put"));
          }
        });
  }

  private void measureResponses(Turn turn, ConnectedTarget withCatalog, DnsLoad dns)
      throws IOException {
    Mix get = Mix.parse("get", withCatalog.keySpace);
    warmUp.run(
        withCatalog,
        listener -> withCatalog.clientPool().run(get, 0, warmUp.maxSeconds(), listener));
    for (DnsLoad.Type type : DnsLoad.Type.values()) {
      dns.run(type, Math.min(SHORT_WARM_UP_SECONDS, warmUp.maxSeconds()));
    }
    rounds.forEach(
        "catalogue: DNS and gets",
        turn.name,
        round -> {
          turn.record(aQueries, measureRate(turn, dns, DnsLoad.Type.A));
          turn.record(srvQueries, measureRate(turn, dns, DnsLoad.Type.SRV));
          turn.record(gets, measureRate(withCatalog, "get"));
        });
  }

  private void measureChanges(Turn turn, ConnectedTarget withCatalog, DnsLoad dns)
      throws IOException {
    try (ChangeProbe probe =
        new ChangeProbe(withCatalog.connector, withCatalog.endpoint(), instances(), dns)) {
      probe.run(Math.min(SHORT_WARM_UP_SECONDS, warmUp.maxSeconds()));
      rounds.forEach(
          "catalogue: changes",
          turn.name,
          round -> {
            ChangeProbe.Latencies delays = probe.run(seconds);
            turn.recordLatencies(delays.dns());
            turn.record(toDns, delays.dns().getValueAtPercentile(99));
            turn.record(toStream, delays.stream().getValueAtPercentile(99));
          });
    }
  }

  private double measureRate(ConnectedTarget member, String operation) throws IOException {
    Mix mix = Mix.parse(operation, member.keySpace);
    Recorder phase = member.run(mix, 0, seconds, ClientPool.PhaseListener.NONE);
    warnings.addAll(member.failureWarnings(phase));
    return phase.succeededCalls() / seconds;
  }

  private double measureRate(Turn turn, DnsLoad dns, DnsLoad.Type type) throws IOException {
    DnsLoad.Outcome outcome = dns.run(type, seconds);
    if (outcome.failed() > 0) {
      warnings.add(
          Text.format(
              "%s: %,d DNS queries got an incomplete response or none.",
              turn.name, outcome.failed()));
    }
    return outcome.perSecond();
  }
}

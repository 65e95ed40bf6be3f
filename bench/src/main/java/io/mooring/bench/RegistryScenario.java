package io.mooring.bench;

import static io.mooring.loadclient.Waits.during;

import io.mooring.bench.load.OpenLoopTraffic;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Report;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.HeapAllocation;
import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.ProductionSettings;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster and a fleet of registry clients, used by every {@link RegistryPreset}. The methods
 * block and must be called on the main thread.
 */
final class RegistryScenario implements AutoCloseable {

  static final List<String> ALL_ENGINES = List.of("lmdb", "rocksdb", "memory");

  /** How long a response or an event may take before it counts as lost. */
  static final int LOSS_TIMEOUT_SECONDS = 30;

  /** The timeout for a step that has no fixed duration, such as registering 100,000 instances. */
  static final int TIMEOUT_SECONDS = 1_800;

  static final int CONCURRENT_CONNECTS = 32;

  final ConnectedTarget cluster;
  final GrpcConnector connector;
  final RegistryShape shape;
  final RegistryClients clients;
  final OpenLoopTraffic traffic;
  private final Workload workload;
  private boolean ownsCluster;

  /** Creates the clients, which connect lazily. */
  private RegistryScenario(
      Workload workload, ConnectedTarget cluster, GrpcConnector connector, RegistryShape shape) {
    this.workload = workload;
    this.cluster = cluster;
    this.connector = connector;
    this.shape = shape;
    clients = new RegistryClients(connector, cluster.clientEndpoints(), shape);
    traffic = new OpenLoopTraffic(clients);
  }

  RegistryScenario(RegistryPreset preset, ConnectedTarget cluster) {
    this(preset, cluster, cluster.connector, preset.shape());
  }

  /** Returns a scenario whose clients use as little CPU time for TLS as possible. */
  static RegistryScenario withManyClients(RegistryPreset preset, ConnectedTarget cluster)
      throws IOException {
    ProductionSettings production = cluster.servers().production();
    GrpcConnector connector =
        production == null ? cluster.connector : production.forManyClients(cluster.connector);
    return new RegistryScenario(preset, cluster, connector, preset.shape());
  }

  /**
   * Replaces a target's members with ones that use the production guide's settings, and populates
   * them.
   *
   * @param engines the storage engine of each member
   * @param flags additional flags for all members
   */
  static RegistryScenario startProduction(
      RegistryPreset preset, ConnectedTarget target, List<String> engines, List<String> flags)
      throws IOException {
    target.servers().killAndForget();
    LocalServers servers = target.servers().variant("registry");
    servers.enableTls(preset.context.application()::makeCertificates);
    List<List<String>> flagsByMember = new ArrayList<>();
    for (String engine : engines) {
      List<String> memberFlags = new ArrayList<>(ProductionSettings.registryFlags());
      memberFlags.add("--audit-log=" + servers.file("audit-" + flagsByMember.size() + ".log"));
      memberFlags.add("--storage-engine=" + engine);
      memberFlags.addAll(flags);
      flagsByMember.add(memberFlags);
    }
    servers.start(flagsByMember);
    RegistryScenario scenario =
        new RegistryScenario(
            preset, new ConnectedTarget(servers, target.connector, preset.context));
    scenario.ownsCluster = true;
    try {
      scenario.populate();
    } catch (IOException e) {
      scenario.close();
      throw e;
    }
    return scenario;
  }

  /** Describes the members and clients that {@link #startProduction} starts, for the report. */
  static String describeProduction(RegistryShape shape) {
    return Text.format(
        "Three members use the production guide's settings and a %,d MiB heap each. %,d clients"
            + " with one connection each keep %,d instances of %,d services registered, with"
            + " %d-byte records and a lease TTL of %d s. %,d watchers follow one service each.",
        Runtime.getRuntime().maxMemory() >> 20,
        shape.clients(),
        shape.instances(),
        shape.services(),
        shape.valueBytes(),
        shape.ttlSeconds(),
        shape.watchers());
  }

  static <T> T await(Future<T> step) throws IOException {
    return Waits.await(step, TIMEOUT_SECONDS);
  }

  static double microsSince(long startNs) {
    return (System.nanoTime() - startNs) / 1e3;
  }

  void connect() throws IOException {
    await(clients.connect(CONCURRENT_CONNECTS));
  }

  /**
   * Registers all instances and starts the watchers. Returns the registration time in microseconds.
   */
  double populate() throws IOException {
    double micros = register();
    await(clients.watch());
    return micros;
  }

  /** Registers all instances and returns the elapsed microseconds. */
  double register() throws IOException {
    workload.progress.showStatus("registering");
    long startNs = System.nanoTime();
    await(clients.register());
    return microsSince(startNs);
  }

  /** Returns how many instances are replaced per second, after a warm-up of the same length. */
  double measurePeakRate(double seconds) throws IOException {
    Waits.await(clients.reregisterAtFullSpeed(during(seconds)), seconds + TIMEOUT_SECONDS);
    long startNs = System.nanoTime();
    int replaced =
        Waits.await(clients.reregisterAtFullSpeed(during(seconds)), seconds + TIMEOUT_SECONDS);
    return replaced * 1e6 / microsSince(startNs);
  }

  /** Stops the open-loop traffic, and warns about requests that get no response. */
  void stopTraffic(String target) throws IOException {
    int unanswered = await(traffic.stop(LOSS_TIMEOUT_SECONDS));
    if (unanswered > 0) {
      workload.warnings.add(Text.format("%s: %,d requests got no response.", target, unanswered));
    }
  }

  /**
   * Waits until the watchers have received all changes, and warns about anything lost or rejected.
   */
  RegistryClients.Outcome verify(String target) throws IOException {
    RegistryClients.Outcome outcome = await(clients.outcome(LOSS_TIMEOUT_SECONDS));
    workload.warnings.addAll(outcome.warnings(target));
    return outcome;
  }

  /**
   * Scrapes the metrics of a member that {@link #startProduction} started. Returns a lookup by
   * name, which yields NaN for a missing metric.
   */
  ToDoubleFunction<String> scrapeMetrics(int member) throws IOException {
    String page = cluster.readPage(cluster.target.endpoints().get(member), "/metrics");
    return name -> {
      Matcher line = Pattern.compile("(?m)^" + name + " (\\S+)$").matcher(page);
      return line.find() ? Double.parseDouble(line.group(1)) : Double.NaN;
    };
  }

  /**
   * Returns how many bytes of heap all members and replicas allocate per second, measured over the
   * next {@code seconds}; NaN, with a warning, if their metrics cannot be read.
   */
  double measureAllocationRate(int seconds) throws IOException {
    List<Endpoint> servers =
        Stream.concat(cluster.target.endpoints().stream(), cluster.clientEndpoints().stream())
            .distinct()
            .toList();
    var _ = readAllocations(servers); // a member's first scrape loads classes
    List<Allocation> before = readAllocations(servers);
    Waits.pause(1_000L * seconds);
    List<Allocation> after = readAllocations(servers);
    return IntStream.range(0, servers.size())
        .mapToDouble(i -> after.get(i).rateSince(before.get(i)))
        .sum();
  }

  private record Allocation(double bytes, long readNs) {
    double rateSince(Allocation earlier) {
      return (bytes - earlier.bytes) * 1e9 / (readNs - earlier.readNs);
    }
  }

  private List<Allocation> readAllocations(List<Endpoint> servers) {
    List<Allocation> all = new ArrayList<>();
    for (Endpoint server : servers) {
      double bytes = Double.NaN;
      try {
        bytes = HeapAllocation.bytes(cluster.readPage(server, "/metrics"));
      } catch (IOException e) {
        workload.warnings.add(cluster.name() + ": could not measure allocation: " + e.getMessage());
      }
      all.add(new Allocation(bytes, System.nanoTime()));
    }
    return all;
  }

  /** Lists this cluster among the report's targets, under the given name. */
  void addToReportAs(String name) {
    String version = "Mooring " + workload.context.application().version();
    workload.additionalTargets.add(new Report.TargetInfo(name, version, cluster.target.command()));
  }

  @Override
  public void close() {
    clients.close();
    if (ownsCluster) {
      cluster.close();
    }
  }
}

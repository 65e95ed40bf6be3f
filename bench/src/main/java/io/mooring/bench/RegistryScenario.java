package io.mooring.bench;

import static io.mooring.loadclient.Waits.during;

import io.mooring.bench.load.OpenLoopTraffic;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Report;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.ProductionSettings;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

  final ConnectedTarget cluster;
  final GrpcConnector connector;
  final RegistryShape shape;
  final RegistryClients clients;
  final OpenLoopTraffic traffic;
  private final Workload workload;
  private boolean ownsCluster;

  /** Creates the clients, which connect lazily. */
  RegistryScenario(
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
    Endpoint endpoint = cluster.target.endpoints().get(member);
    ProductionSettings production = Objects.requireNonNull(cluster.servers().production());
    String page = workload.context.application().readPage(endpoint, "/metrics", production.user());
    return name -> {
      Matcher line = Pattern.compile("(?m)^" + name + " (\\S+)$").matcher(page);
      return line.find() ? Double.parseDouble(line.group(1)) : Double.NaN;
    };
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

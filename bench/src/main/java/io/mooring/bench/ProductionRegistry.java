package io.mooring.bench;

import static io.mooring.bench.support.Waits.await;
import static io.mooring.bench.support.Waits.during;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Report;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.Production;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Three members with the settings of the production guide, and the clients of a registry, which
 * have registered and are watching.
 */
final class ProductionRegistry implements AutoCloseable {

  /** One member on each. */
  static final List<String> EACH_ENGINE = List.of("lmdb", "rocksdb", "memory");

  static final int PATIENCE_SECONDS = 1_800;

  private static final int EVENT_PATIENCE_SECONDS = 30;

  final Subject cluster;
  final Registry clients;
  private final Setup setup;

  /**
   * Starts the members in place of those of a target, whose idle use would disturb them.
   *
   * @param engines one for each member
   * @param flags for all members, beside those of the guide
   */
  ProductionRegistry(
      Subject target, Setup setup, List<String> engines, List<String> flags, RegistryShape shape)
      throws IOException {
    this.setup = setup;
    target.servers().dismiss();
    LocalServers servers = target.servers().variant("registry");
    servers.secure(setup.program()::makeCertificates);
    List<List<String>> flagsByMember = new ArrayList<>();
    for (String engine : engines) {
      List<String> own = new ArrayList<>(Production.registryFlags());
      own.add("--audit-log=" + servers.file("audit-" + flagsByMember.size() + ".log"));
      own.add("--storage-engine=" + engine);
      own.addAll(flags);
      flagsByMember.add(own);
    }
    servers.start(flagsByMember);
    cluster = new Subject(servers, target.connector, setup);
    clients = new Registry(cluster.connector, servers.endpoints(), shape);
    try {
      await(clients.register(), PATIENCE_SECONDS);
      await(clients.watch(), PATIENCE_SECONDS);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Returns the sentence of a report about the members and their clients. */
  static String describe(RegistryShape shape) {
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

  /** Returns what a report says of the members under a name. */
  Report.TargetFacts facts(String name) {
    return new Report.TargetFacts(
        name, "Mooring " + setup.program().version(), cluster.target.command());
  }

  /** Returns how many instances are replaced in a second, after a warm-up of the same length. */
  double bestRate(double seconds) throws IOException {
    await(clients.reregisterAtOnce(during(seconds)), seconds + PATIENCE_SECONDS);
    long beganNs = System.nanoTime();
    long replaced = await(clients.reregisterAtOnce(during(seconds)), seconds + PATIENCE_SECONDS);
    return replaced * 1e9 / (System.nanoTime() - beganNs);
  }

  /** Waits until the watchers have all changes. */
  Registry.Outcome outcome() throws IOException {
    return await(clients.outcome(EVENT_PATIENCE_SECONDS), PATIENCE_SECONDS);
  }

  /** Returns the metrics of a member as they are now, by name; NaN for one that it lacks. */
  ToDoubleFunction<String> metrics(int member) throws IOException {
    Endpoint endpoint = cluster.target.endpoints().get(member);
    Production production = Objects.requireNonNull(cluster.servers().production());
    String page = setup.program().readMetrics(endpoint, production.user());
    return name -> {
      Matcher line = Pattern.compile("(?m)^" + name + " (\\S+)$").matcher(page);
      return line.find() ? Double.parseDouble(line.group(1)) : Double.NaN;
    };
  }

  @Override
  public void close() {
    clients.close();
    cluster.close();
  }
}

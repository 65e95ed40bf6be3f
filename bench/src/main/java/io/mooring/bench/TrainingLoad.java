package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.DialectWrites;
import io.mooring.bench.load.FanOut;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.LoadOrder;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.OtherRegistry;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.RegistryShape.Style;
import io.mooring.bench.load.RetryStorm;
import io.mooring.bench.load.Traffic;
import io.mooring.bench.support.Waits;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * The clients of the members that train a JVM after a build. They are a program of their own, so
 * that this JVM learns only what members do.
 */
public final class TrainingLoad {
  private static final int CLIENTS = 300;
  private static final int FILLED_KEYS = 60_000;
  private static final int WATCHERS = 50;
  private static final int INSTANCES = 1_000;
  private static final int TTL_SECONDS = 3;
  private static final int CHANGES_PER_SECOND = 100;
  private static final int VALUE_BYTES = 256;
  private static final KeySpace SPACE = KeySpace.of(5_000, VALUE_BYTES, CLIENTS);
  private static final String CALLS =
      "put=40,compare-and-put=10,get=15,range-10=5,renew=10,renew-each=5,lease=8,delete=4,txn=1";

  private static final int NORMAL_RATE = 1_500;
  private static final int NORMAL_IN_FLIGHT = 32;
  private static final int NORMAL_MILLIS = 5_000;

  /** Puts in each second. The members recover in the last ones. */
  private static final double[] OVERLOAD_RATES = {2_000, 30_000, 30_000, 0, 0};

  /** The share of the time in which watchers get events. */
  private static final double WATCHING = 0.15;

  // For each member and each second of the load.
  private static final int EUREKA_INSTANCES = 450;
  private static final int CONSUL_INSTANCES = 50;
  private static final int CONSUL_PUTS = 600;

  /** At the lowest priority a request may time out, which fails the writes of a dialect. */
  private static final int DIALECT_ATTEMPTS = 3;

  private TrainingLoad() {}

  /**
   * Runs the load.
   *
   * @param arguments how many seconds; then the members' client URLs, their URLs for Eureka and
   *     those for Consul, each separated by commas
   * @throws IOException when a member does not serve
   */
  public static void main(String[] arguments) throws IOException {
    haltWithParent();
    int seconds = Integer.parseInt(arguments[0]);
    List<Endpoint> members = endpoints(arguments[1]);
    try (Connector connector = new Connector(1, Connector.Credentials.NONE);
        Load load = Load.connect(connector, members, SPACE, CLIENTS, 1)) {
      runNormalTraffic(connector, members);
      runRegistry(connector, members, Style.GO);
      runRegistry(connector, members, Style.JAVA);
      fill(connector, members);
      load.prepare(1);
      // Deadlines and refusals, or a member would recompile its code just when it is overloaded.
      RetryStorm.run(
          connector, members, Mix.parse("put", SPACE), OVERLOAD_RATES, false, Load.Progress.NONE);
      try (FanOut watchers = FanOut.open(connector, members, SPACE, WATCHERS, 1)) {
        watchers.run(0, WATCHING * seconds, Load.Progress.NONE);
      }
      load.run(Mix.parse(CALLS, SPACE), 0, (1 - WATCHING) * seconds, Load.Progress.NONE);
    }
    int first = 0;
    for (Endpoint member : endpoints(arguments[2])) {
      runDialect(OtherRegistry.EUREKA, member, first, EUREKA_INSTANCES * seconds, 0);
      first += EUREKA_INSTANCES * seconds;
    }
    for (Endpoint member : endpoints(arguments[3])) {
      int puts = CONSUL_PUTS * seconds;
      runDialect(OtherRegistry.CONSUL, member, first, CONSUL_INSTANCES * seconds, puts);
      first += CONSUL_INSTANCES * seconds;
    }
  }

  /** Clients retry for ever, so they would spin on if the training were killed. */
  private static void haltWithParent() {
    ProcessHandle.current()
        .parent()
        .ifPresent(
            parent -> {
              var unused = parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1));
            });
  }

  private static List<Endpoint> endpoints(String urls) {
    return Arrays.stream(urls.split(",", -1)).map(Endpoint::parse).toList();
  }

  /** Instances with consecutive numbers register and renew, and a tenth of them leave. */
  private static void runDialect(
      OtherRegistry protocol, Endpoint member, int first, int count, int puts) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (DialectWrites writes = new DialectWrites(member.port())) {
        writes.send(writes.registrations(protocol, first, count));
        writes.send(writes.heartbeats(protocol, first, count));
        writes.send(writes.deregistrations(protocol, first, count / 10));
        if (puts > 0) {
          writes.put((seconds, sent) -> sent >= puts);
        }
        return;
      } catch (IOException e) {
        if (attempt == DIALECT_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /**
   * New keys in bulk: the engines filter, count and merge them with code that a few keys never run.
   */
  private static void fill(Connector connector, List<Endpoint> members) throws IOException {
    try (Load load =
        Load.connect(connector, members, KeySpace.of(FILLED_KEYS, VALUE_BYTES, 0), CLIENTS, 1)) {
      load.putKeys(1, LoadOrder.SCATTERED);
    }
  }

  /**
   * Sends requests that arrive one at a time. They come first because the JVM profiles a method
   * only until it is hot, and single requests take different branches than batches do.
   */
  private static void runNormalTraffic(Connector connector, List<Endpoint> members)
      throws IOException {
    RegistryShape shape = RegistryShape.fleet(INSTANCES).unrenewed();
    try (Registry registry = new Registry(connector, members, shape)) {
      registry.register().join();
      registry.watch().join();
      Traffic traffic = new Traffic(registry);
      traffic.start(NORMAL_RATE, NORMAL_IN_FLIGHT);
      Waits.pause(NORMAL_MILLIS);
      traffic.stop(TTL_SECONDS).join();
    }
  }

  /** Runs a registry whose leases are renewed by timers, and expire. */
  private static void runRegistry(Connector connector, List<Endpoint> members, Style style) {
    RegistryShape shape =
        RegistryShape.quiet(INSTANCES, 4 * WATCHERS, WATCHERS, style).withTtl(TTL_SECONDS);
    Registry registry = new Registry(connector, members, shape);
    registry.register().join();
    registry.watch().join();
    registry.reregister(CHANGES_PER_SECOND, TTL_SECONDS + 1).join();
    registry.finish().join();
  }
}

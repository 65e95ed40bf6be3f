package io.mooring.bench;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.client.GrpcConnector;
import io.mooring.bench.client.GrpcConnector.Credentials;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.CompatibilityApiLoad;
import io.mooring.bench.load.FanOut;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.LoadOrder;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.OpenLoopTraffic;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryProtocol;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.RegistryShape.Style;
import io.mooring.bench.load.RetryStorm;
import io.mooring.bench.load.TransientClients;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.ProductionSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests that prepare a JVM for serving. This is the server's only entry point into the
 * benchmark.
 *
 * <ul>
 *   <li>{@link #loadClasses} loads the classes that the main requests use, for the JVM's class data
 *       sharing (CDS) archive.
 *   <li>{@link #main} trains the JVM once after each build, by running a workload while the JVM
 *       records its hot methods.
 *   <li>{@link #warmUp} makes a trained JVM compile those methods when a member starts.
 * </ul>
 */
public final class TrainingLoad {
  private static final int VALUE_BYTES = 256;

  private static final int WARM_UP_CLIENTS = 50;
  private static final int CONCURRENT_STARTUPS = 16;
  private static final String WARM_UP_MIX =
      "put=6,compare-and-put=2,get=3,range-10=1,lease=1,renew-each=1";

  private static final int CLIENTS = 300;
  private static final int FILLED_KEYS = 60_000;
  private static final int WATCHERS = 50;
  private static final int INSTANCES = 1_000;
  private static final int TTL_SECONDS = 3;
  private static final int CHANGES_PER_SECOND = 100;
  private static final int NORMAL_TRAFFIC_MS = 5_000;
  private static final String TRAINING_MIX =
      "put=40,compare-and-put=10,get=15,range-10=5,renew=10,renew-each=5,lease=8,delete=4,txn=1";

  /** The put rate in each second of the overload. The members recover during the final seconds. */
  private static final double[] OVERLOAD_RATES = {2_000, 30_000, 30_000, 0, 0};

  /** Fraction of the training time spent delivering events to watchers. */
  private static final double WATCH_FRACTION = 0.15;

  // Workload sizes per member and per second of training.
  private static final int EUREKA_INSTANCES = 450;
  private static final int CONSUL_INSTANCES = 50;
  private static final int CONSUL_PUTS = 600;

  /**
   * Maximum attempts at each Eureka or Consul workload. Training runs at the lowest CPU priority,
   * so a request may time out, which fails the attempt.
   */
  private static final int COMPATIBILITY_API_ATTEMPTS = 3;

  private TrainingLoad() {}

  /**
   * The limits of a warm-up, which stops at whichever it reaches first.
   *
   * @param startups the number of client startups (connect, authenticate, list and watch); used
   *     only with TLS
   */
  public record Limits(int requests, int startups, int seconds, BooleanSupplier hasTime) {}

  /** Sends a few lease grants, transactions, puts and gets. */
  public static void loadClasses(String url) throws IOException {
    KeySpace keys = KeySpace.of(10, VALUE_BYTES, 1);
    try (GrpcConnector connector = new GrpcConnector(1, Credentials.NONE);
        ClientPool load = ClientPool.connect(connector, endpoints(url), keys, 1, 1)) {
      load.prepare(1);
      for (String operation : List.of("put", "get")) {
        load.run(Mix.parse(operation, keys), 10, 0.1, ClientPool.PhaseListener.NONE);
      }
    }
  }

  /**
   * Warms up a temporary member, and returns a summary for the server log.
   *
   * @param certificates null for a member without TLS. With TLS, clients also authenticate, and
   *     connect and disconnect as they do when another member stops.
   * @param onlyJdkTls whether the clients must not load BoringSSL
   */
  public static String warmUp(
      String url, @Nullable Path certificates, boolean onlyJdkTls, Limits limits)
      throws IOException {
    List<Endpoint> member = endpoints(url);
    ProductionSettings security =
        certificates == null ? null : new ProductionSettings(certificates);
    try (GrpcConnector user =
        new GrpcConnector(1, security == null ? Credentials.NONE : security.user())) {
      if (security == null) {
        return sendRequests(user, member, limits);
      }
      ProductionSettings.logIn(member.get(0), user.with(security.root()), user);
      GrpcConnector bulkConnector = onlyJdkTls ? user : security.forManyClients(user);
      IntPredicate shouldContinue =
          Waits.during(limits.seconds)
              .and(number -> number < limits.startups && limits.hasTime.getAsBoolean());
      // The clients that replace instances use the JDK's TLS provider, which members also use for
      // peer connections.
      try (TransientClients clients =
              new TransientClients(
                  bulkConnector, member, RegistryShape.fleet(200), CONCURRENT_STARTUPS);
          RegistryClients replacementClients =
              new RegistryClients(user, member, RegistryShape.fleet(20))) {
        CompletableFuture<Integer> started = clients.runStartups(shouldContinue);
        CompletableFuture<Integer> replaced =
            replacementClients
                .watch()
                .thenCompose(watching -> replacementClients.register())
                .thenCompose(registered -> replacementClients.replaceAtFullSpeed(shouldContinue));
        String summary = sendRequests(bulkConnector, member, limits);
        Waits.await(Waits.all(List.of(started, replaced)), limits.seconds);
        return "%s; ran %s client startups and %s replacements"
            .formatted(summary, started.join(), replaced.join());
      }
    }
  }

  /**
   * Sends requests in a closed loop, alongside normal traffic. That traffic stops when its {@link
   * RegistryClients} are closed.
   */
  private static String sendRequests(GrpcConnector connector, List<Endpoint> member, Limits limits)
      throws IOException {
    KeySpace keys = KeySpace.of(500, VALUE_BYTES, WARM_UP_CLIENTS);
    try (ClientPool load = ClientPool.connect(connector, member, keys, WARM_UP_CLIENTS, 1);
        RegistryClients registry =
            new RegistryClients(connector, member, RegistryShape.manyServices(40, 4, 4))) {
      OpenLoopTraffic traffic = new OpenLoopTraffic(registry);
      var unused =
          registry
              .register()
              .thenRun(() -> traffic.start(/* perSecond= */ 1_000, /* maxInFlight= */ 8));
      load.prepare(1);
      ClientPool.PhaseListener enough =
          (seconds, responses) -> responses >= limits.requests || !limits.hasTime.getAsBoolean();
      Recorder phase = load.run(Mix.parse(WARM_UP_MIX, keys), 0, limits.seconds, enough);
      return "received %s responses; failures: %s"
          .formatted(phase.succeededCalls(), phase.failures());
    }
  }

  /**
   * Sends the training workload to a cluster. This runs as a separate process, so that the JVM
   * being trained profiles only member code.
   *
   * @param arguments the duration in seconds, followed by three comma-separated lists: the members'
   *     client URLs, Eureka URLs and Consul URLs
   * @throws IOException if a member is not serving
   */
  public static void main(String[] arguments) throws IOException {
    haltWithParent();
    int seconds = Integer.parseInt(arguments[0]);
    List<Endpoint> members = endpoints(arguments[1]);
    KeySpace keys = KeySpace.of(5_000, VALUE_BYTES, CLIENTS);
    try (GrpcConnector connector = new GrpcConnector(1, Credentials.NONE);
        ClientPool load = ClientPool.connect(connector, members, keys, CLIENTS, 1)) {
      runNormalTraffic(connector, members);
      runRegistry(connector, members, Style.GO);
      runRegistry(connector, members, Style.JAVA);
      fill(connector, members);
      load.prepare(1);
      // Exercise deadlines and rejections, or a member would recompile its code just when it is
      // overloaded.
      RetryStorm.run(
          connector,
          members,
          Mix.parse("put", keys),
          OVERLOAD_RATES,
          false,
          ClientPool.PhaseListener.NONE);
      try (FanOut watchers = FanOut.open(connector, members, keys, WATCHERS, 1)) {
        watchers.run(0, WATCH_FRACTION * seconds, ClientPool.PhaseListener.NONE);
      }
      load.run(
          Mix.parse(TRAINING_MIX, keys),
          0,
          (1 - WATCH_FRACTION) * seconds,
          ClientPool.PhaseListener.NONE);
    }
    int first = 0;
    for (Endpoint member : endpoints(arguments[2])) {
      runCompatibilityApi(RegistryProtocol.EUREKA, member, first, EUREKA_INSTANCES * seconds, 0);
      first += EUREKA_INSTANCES * seconds;
    }
    for (Endpoint member : endpoints(arguments[3])) {
      int puts = CONSUL_PUTS * seconds;
      runCompatibilityApi(RegistryProtocol.CONSUL, member, first, CONSUL_INSTANCES * seconds, puts);
      first += CONSUL_INSTANCES * seconds;
    }
  }

  /**
   * Exits when the parent process does. The clients retry forever, so they would keep running if
   * the training were killed.
   */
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

  /** Registers and renews consecutively numbered instances, then deregisters a tenth of them. */
  private static void runCompatibilityApi(
      RegistryProtocol protocol, Endpoint member, int first, int count, int puts)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (CompatibilityApiLoad writes = new CompatibilityApiLoad(member.port())) {
        writes.send(writes.registrations(protocol, first, count));
        writes.send(writes.heartbeats(protocol, first, count));
        writes.send(writes.deregistrations(protocol, first, count / 10));
        if (puts > 0) {
          writes.put((seconds, sent) -> sent >= puts);
        }
        return;
      } catch (IOException e) {
        if (attempt == COMPATIBILITY_API_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /**
   * Loads new keys in bulk, which exercises the engines' code for filtering, counting and merging
   * keys. A small store never runs that code.
   */
  private static void fill(GrpcConnector connector, List<Endpoint> members) throws IOException {
    try (ClientPool load =
        ClientPool.connect(
            connector, members, KeySpace.of(FILLED_KEYS, VALUE_BYTES, 0), CLIENTS, 1)) {
      load.putKeys(1, LoadOrder.SCATTERED);
    }
  }

  /**
   * Sends requests that arrive one at a time. They come first because the JVM profiles a method
   * only until it is hot, and single requests take different branches than batches do.
   */
  private static void runNormalTraffic(GrpcConnector connector, List<Endpoint> members)
      throws IOException {
    RegistryShape shape = RegistryShape.fleet(INSTANCES).unrenewed();
    try (RegistryClients registry = new RegistryClients(connector, members, shape)) {
      registry.register().join();
      registry.watch().join();
      OpenLoopTraffic traffic = new OpenLoopTraffic(registry);
      traffic.start(/* perSecond= */ 1_500, /* maxInFlight= */ 32);
      Waits.pause(NORMAL_TRAFFIC_MS);
      traffic.stop(TTL_SECONDS).join();
    }
  }

  /** Runs a registry in which leases are renewed by timers and abandoned leases expire. */
  private static void runRegistry(GrpcConnector connector, List<Endpoint> members, Style style) {
    RegistryShape shape =
        RegistryShape.quiet(INSTANCES, 4 * WATCHERS, WATCHERS, style).withTtl(TTL_SECONDS);
    RegistryClients registry = new RegistryClients(connector, members, shape);
    registry.register().join();
    registry.watch().join();
    registry.reregister(CHANGES_PER_SECOND, TTL_SECONDS + 1).join();
    registry.finish().join();
  }
}

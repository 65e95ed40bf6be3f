package io.mooring.cli.training;

import io.mooring.cli.training.KeyTraffic.Operation;
import io.mooring.cli.training.RegistryTraffic.Shape;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.GrpcConnector.Credentials;
import io.mooring.loadclient.Http1Connections;
import io.mooring.loadclient.ProductionSettings;
import io.mooring.loadclient.RegistryProtocol;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests that prepare a JVM for serving.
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

  private static final int WARM_UP_CLIENTS = 50;
  private static final Map<Operation, Integer> WARM_UP_MIX =
      Map.of(
          Operation.PUT, 6,
          Operation.COMPARE_AND_PUT, 2,
          Operation.GET, 3,
          Operation.RANGE, 1,
          Operation.GRANT_AND_REVOKE, 1,
          Operation.RENEW_ONCE, 1);

  /** How many operations a warm-up starts between two calls of {@link Limits#hasTime}. */
  private static final int OPERATIONS_PER_CHECK = 500;

  /** How long a warm-up waits for each of its steps, beyond its time limit. */
  private static final int RESPONSE_TIMEOUT_SECONDS = 10;

  private static final int CLIENTS = 300;
  private static final int KEYS = 5_000;
  private static final int FILLED_KEYS = 60_000;
  private static final int WATCHERS = 50;
  private static final int INSTANCES = 1_000;
  private static final int SHORT_TTL_SECONDS = 3;
  private static final int LONG_TTL_SECONDS = 3_600;
  private static final int RESTARTS_PER_SECOND = 100;
  private static final int NORMAL_TRAFFIC_MS = 5_000;
  private static final Map<Operation, Integer> TRAINING_MIX =
      Map.of(
          Operation.PUT, 40,
          Operation.COMPARE_AND_PUT, 10,
          Operation.GET, 15,
          Operation.RANGE, 5,
          Operation.RENEW_ON_STREAM, 10,
          Operation.RENEW_ONCE, 5,
          Operation.GRANT_AND_REVOKE, 8,
          Operation.PUT_AND_DELETE, 4,
          Operation.COMPARE_AND_SWAP, 1);

  /** The put rate in each second of the overload. The members recover during the final seconds. */
  private static final List<Integer> OVERLOAD_RATES = List.of(2_000, 30_000, 30_000, 0, 0);

  /** Fraction of the training time spent delivering events to watchers. */
  private static final double WATCH_FRACTION = 0.15;

  // Workload sizes per member and per second of training.
  private static final int EUREKA_INSTANCES = 450;
  private static final int CONSUL_INSTANCES = 50;
  private static final int CONSUL_PUTS = 600;

  private static final int CONSUL_KEYS = 1_000;
  private static final int HTTP_CONNECTIONS = 64;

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
    try (Driver driver = new Driver(endpoints(url), Credentials.NONE)) {
      KeyTraffic keys = new KeyTraffic(driver, driver.connector, 10, 1);
      keys.fill().join();
      for (Operation operation : List.of(Operation.PUT, Operation.GET)) {
        keys.run(Map.of(operation, 1), 1, number -> number == 0).join();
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
    if (certificates == null) {
      try (Driver driver = new Driver(member, Credentials.NONE)) {
        sendWarmUpMix(driver, driver.connector, limits);
        return driver.summary();
      }
    }
    ProductionSettings security = new ProductionSettings(certificates);
    try (Driver driver = new Driver(member, security.user())) {
      GrpcConnector user = driver.connector;
      ProductionSettings.logIn(member.get(0), user.with(security.root()), user);
      GrpcConnector bulkConnector = onlyJdkTls ? user : security.forManyClients(user);
      IntPredicate shouldContinue =
          Waits.during(limits.seconds)
              .and(number -> number < limits.startups && limits.hasTime.getAsBoolean());
      // The clients that replace instances use the JDK's TLS provider, which members also use for
      // peer connections.
      RegistryTraffic registry =
          new RegistryTraffic(driver, user, new Shape(20, 1, 3, LONG_TTL_SECONDS, true));
      CompletableFuture<Integer> started = registry.runStartups(bulkConnector, shouldContinue);
      CompletableFuture<Integer> replaced =
          registry
              .watch(3)
              .thenCompose(watching -> registry.register())
              .thenCompose(registered -> registry.replaceInstances(shouldContinue));
      sendWarmUpMix(driver, bulkConnector, limits);
      Waits.await(Waits.all(List.of(started, replaced)), limits.seconds);
      return "%s; ran %s client startups and %s replacements"
          .formatted(driver.summary(), started.join(), replaced.join());
    }
  }

  /** Sends requests in a closed loop, alongside normal traffic that stops with the driver. */
  private static void sendWarmUpMix(Driver driver, GrpcConnector via, Limits limits)
      throws IOException {
    KeyTraffic keys = new KeyTraffic(driver, via, 500, WARM_UP_CLIENTS);
    RegistryTraffic registry =
        new RegistryTraffic(driver, via, new Shape(40, 4, 4, LONG_TTL_SECONDS, false));
    var _ =
        registry
            .register()
            .thenRun(
                () -> registry.startNormalTraffic(/* perSecond= */ 1_000, /* maxInFlight= */ 8));
    int timeoutSeconds = limits.seconds + RESPONSE_TIMEOUT_SECONDS;
    Waits.await(keys.fill(), timeoutSeconds);
    IntPredicate shouldContinue =
        Waits.during(limits.seconds)
            .and(number -> number < limits.requests)
            .and(number -> number % OPERATIONS_PER_CHECK != 0 || limits.hasTime.getAsBoolean());
    Waits.await(keys.run(WARM_UP_MIX, WARM_UP_CLIENTS, shouldContinue), timeoutSeconds);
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
    runNormalTraffic(members);
    runExpiringRegistry(members, RegistryTraffic::startGoRenewals);
    runExpiringRegistry(members, RegistryTraffic::startJavaRenewals);
    runFullLoad(members, seconds);
    int first = 0;
    for (Endpoint member : endpoints(arguments[2])) {
      int count = EUREKA_INSTANCES * seconds;
      runCompatibilityApi(RegistryProtocol.EUREKA, member.port(), first, count, 0);
      first += count;
    }
    for (Endpoint member : endpoints(arguments[3])) {
      int count = CONSUL_INSTANCES * seconds;
      runCompatibilityApi(
          RegistryProtocol.CONSUL, member.port(), first, count, CONSUL_PUTS * seconds);
      first += count;
    }
  }

  /** Exits when the parent process does, in case the training is killed. */
  private static void haltWithParent() {
    ProcessHandle.current()
        .parent()
        .ifPresent(parent -> {
          var _ = parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1));
        });
  }

  private static List<Endpoint> endpoints(String urls) {
    return Arrays.stream(urls.split(",", -1)).map(Endpoint::parse).toList();
  }

  /**
   * Sends requests that arrive one at a time. They come first because the JVM profiles a method
   * only until it is hot, and single requests take different branches than batches do.
   */
  private static void runNormalTraffic(List<Endpoint> members) throws IOException {
    try (Driver driver = new Driver(members, Credentials.NONE)) {
      Shape shape = new Shape(INSTANCES, 25, 100, LONG_TTL_SECONDS, true);
      RegistryTraffic registry = new RegistryTraffic(driver, driver.connector, shape);
      registry.register().join();
      registry.watch(5).join();
      registry.startNormalTraffic(/* perSecond= */ 1_500, /* maxInFlight= */ 32);
      Waits.pause(NORMAL_TRAFFIC_MS);
    }
  }

  /** Runs a registry in which leases are renewed by timers and abandoned leases expire. */
  private static void runExpiringRegistry(
      List<Endpoint> members, Consumer<RegistryTraffic> startRenewals) throws IOException {
    try (Driver driver = new Driver(members, Credentials.NONE)) {
      Shape shape = new Shape(INSTANCES, 20, 50, SHORT_TTL_SECONDS, true);
      RegistryTraffic registry = new RegistryTraffic(driver, driver.connector, shape);
      startRenewals.accept(registry);
      registry.register().join();
      registry.watch(4).join();
      registry.restartInstances(RESTARTS_PER_SECOND, SHORT_TTL_SECONDS + 1);
      registry.deregister().join();
    }
  }

  private static void runFullLoad(List<Endpoint> members, int seconds) throws IOException {
    try (Driver driver = new Driver(members, Credentials.NONE)) {
      // A small store never runs the engines' code for filtering, counting and merging keys.
      new KeyTraffic(driver, driver.connector, FILLED_KEYS, 0).fill().join();
      KeyTraffic keys = new KeyTraffic(driver, driver.connector, KEYS, CLIENTS);
      keys.fill().join();
      overload(members);
      keys.fanOut(WATCHERS, WATCH_FRACTION * seconds).join();
      keys.run(TRAINING_MIX, CLIENTS, Waits.during((1 - WATCH_FRACTION) * seconds)).join();
    }
  }

  /**
   * Exercises deadlines and rejections, or a member would recompile its code just when it is
   * overloaded.
   */
  private static void overload(List<Endpoint> members) throws IOException {
    try (Driver driver = new Driver(members, Credentials.NONE)) {
      KeyTraffic keys = new KeyTraffic(driver, driver.connector, KEYS, 0);
      for (int perSecond : OVERLOAD_RATES) {
        keys.overload(perSecond);
      }
    }
  }

  /**
   * Registers and renews consecutively numbered instances, deregisters a tenth of them, and puts
   * Consul keys.
   */
  private static void runCompatibilityApi(
      RegistryProtocol protocol, int port, int first, int count, int puts) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (Http1Connections http = new Http1Connections(port)) {
        send(http, count, i -> protocol.register(port, first + i, LONG_TTL_SECONDS).encode());
        send(http, count, i -> protocol.heartbeat(port, first + i).encode());
        send(http, count / 10, i -> protocol.deregister(port, first + i).encode());
        send(http, puts, TrainingLoad::consulPut);
        return;
      } catch (IOException e) {
        if (attempt == COMPATIBILITY_API_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /** Each value is different, because putting the stored value again writes nothing. */
  private static byte[] consulPut(int number) {
    String value = number + "v".repeat(100);
    return Http1Connections.request("PUT", "/v1/kv/bench/" + number % CONSUL_KEYS, value);
  }

  /** Encodes all requests first, so that the server receives them at full speed. */
  private static void send(Http1Connections http, int count, IntFunction<byte[]> requests)
      throws IOException {
    for (byte[] request : IntStream.range(0, count).mapToObj(requests).toList()) {
      http.send(request, HTTP_CONNECTIONS);
    }
    http.awaitResponses();
  }
}

package io.mooring.cli.training;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.loadclient.EurekaRecords;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Pacer;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Imitates the clients of a service registry. Each instance is one key with its own lease, and
 * instances are assigned round-robin to services and to clients. The methods may be called from any
 * thread.
 */
final class RegistryTraffic {

  /**
   * The size of a registry.
   *
   * @param inCatalog whether the values are instance records under the catalog's prefix, rather
   *     than short values elsewhere
   */
  record Shape(int instances, int services, int clients, int ttlSeconds, boolean inCatalog) {}

  private static final int SERVICES_PER_CLIENT = 5;
  private static final int CONCURRENT_REGISTRATIONS = 64;
  private static final int CONCURRENT_STARTUPS = 16;
  private static final int RENEWALS_PER_TTL = 3;
  private static final int DISTINCT_RECORDS = 64;

  private final Driver driver;
  private final Shape shape;
  private final List<Client> clients;
  private final SplittableRandom random = new SplittableRandom(1);
  private final byte[] records = new byte[DISTINCT_RECORDS * EurekaRecords.BYTES];

  /** Each instance's lease; 0 until it has one. */
  private final long[] leases;

  /** The registered instances that are not being replaced, least recently changed first. */
  private final ArrayDeque<Integer> idle = new ArrayDeque<>();

  /** Random, so that the leases of other registries on the same store don't conflict. */
  private long nextLease = new SplittableRandom().nextLong(1, 1L << 62);

  private int inFlight;

  /** Connects the clients, and waits for them. */
  RegistryTraffic(Driver driver, GrpcConnector via, Shape shape) throws IOException {
    this.driver = driver;
    this.shape = shape;
    this.clients = driver.connect(via, shape.clients);
    this.leases = new long[shape.instances];
    if (shape.inCatalog) {
      EurekaRecords.fill(records, random);
    }
  }

  CompletableFuture<Integer> register() {
    return forEachInstance(instance -> register(instance).thenRun(() -> idle.add(instance)));
  }

  CompletableFuture<Integer> deregister() {
    return forEachInstance(this::revoke);
  }

  /** Makes each client watch {@code count} services on one stream. */
  CompletableFuture<Integer> watch(int count) {
    return driver.repeat(
        shape.clients,
        client -> client < shape.clients,
        client -> client(client).watch(prefixes(client, count, shape.services)));
  }

  /**
   * Starts sending requests that arrive one at a time, as a Poisson process. Arrivals are skipped
   * while {@code maxInFlight} await a response.
   */
  void startNormalTraffic(int perSecond, int maxInFlight) {
    driver.pace(
        Pacer.poisson(perSecond, new SplittableRandom(2)),
        () -> {
          if (inFlight < maxInFlight) {
            inFlight++;
            var _ = sendNormalRequest().thenRun(() -> inFlight--);
          }
        });
  }

  private CompletableFuture<Void> sendNormalRequest() {
    int instance = random.nextInt(shape.instances);
    int percentile = random.nextInt(100);
    if (percentile < 80) {
      return client(instance).renewOnStream(leases[instance]);
    } else if (percentile < 92) {
      return client(random.nextInt(shape.clients)).list(prefix(instance % shape.services));
    } else if (percentile < 97) {
      return client(random.nextInt(shape.clients)).get(key(instance));
    }
    return replaceNext(this::replaceRolling);
  }

  /** Starts renewing each lease with its own timer and call, like Mooring's Java client. */
  void startJavaRenewals() {
    var instances = IntStream.iterate(0, last -> (last + 1) % shape.instances).iterator();
    paceRenewals(
        shape.instances,
        () -> {
          int instance = instances.nextInt();
          if (leases[instance] != 0) {
            var _ = client(instance).renewInCall(leases[instance]);
          }
        });
  }

  /** Starts renewing each client's leases together on one stream, like etcd's Go client. */
  void startGoRenewals() {
    driver.loop.execute(() -> clients.forEach(client -> client.connection.pingAfterData()));
    var turns = IntStream.iterate(0, last -> (last + 1) % shape.clients).iterator();
    paceRenewals(
        shape.clients,
        () -> {
          for (int instance = turns.nextInt();
              instance < leases.length;
              instance += shape.clients) {
            if (leases[instance] != 0) {
              var _ = client(instance).renewOnStream(leases[instance]);
            }
          }
        });
  }

  private void paceRenewals(int timers, Runnable onTimer) {
    double perSecond = (double) timers * RENEWALS_PER_TTL / shape.ttlSeconds;
    driver.pace(Pacer.even(perSecond, System.nanoTime(), Long.MAX_VALUE), onTimer);
  }

  /**
   * Restarts instances at a fixed rate, and blocks meanwhile. Each deletes its key and registers
   * with a new lease, leaving the old lease to expire.
   */
  void restartInstances(int perSecond, int seconds) throws IOException {
    driver.pace(
        Pacer.even(perSecond, System.nanoTime(), TimeUnit.SECONDS.toNanos(seconds)),
        () -> {
          var _ = replaceNext(this::restart);
        });
    Waits.pause(TimeUnit.SECONDS.toMillis(seconds));
  }

  /** Replaces all instances in a closed loop. Each revokes its lease and registers again. */
  CompletableFuture<Integer> replaceInstances(IntPredicate shouldContinue) {
    return driver.repeat(
        shape.instances,
        shouldContinue,
        number ->
            replaceNext(instance -> revoke(instance).thenCompose(gone -> register(instance))));
  }

  /**
   * Runs client startups in a closed loop. Each connects, authenticates, lists and watches five
   * services, and disconnects.
   */
  CompletableFuture<Integer> runStartups(GrpcConnector via, IntPredicate shouldContinue) {
    List<String> prefixes = prefixes(0, SERVICES_PER_CLIENT, SERVICES_PER_CLIENT);
    return driver.repeat(
        CONCURRENT_STARTUPS,
        shouldContinue,
        number ->
            driver.connectOne(via, number).thenCompose(client -> startUp(via, client, prefixes)));
  }

  private static CompletableFuture<Void> startUp(
      GrpcConnector via, Client client, List<String> prefixes) {
    return via.logIn(client.connection)
        .thenCompose(loggedIn -> Waits.all(prefixes.stream().map(client::list).toList()))
        .thenCompose(listed -> client.watch(prefixes))
        .thenRun(client.connection::close);
  }

  /** Replaces the instance that has gone unchanged the longest, unless all are being replaced. */
  private CompletableFuture<Void> replaceNext(IntFunction<CompletableFuture<Void>> replace) {
    Integer instance = idle.poll();
    return instance == null
        ? CompletableFuture.completedFuture(null)
        : replace.apply(instance).thenRun(() -> idle.add(instance));
  }

  private CompletableFuture<Void> replaceRolling(int instance) {
    long oldLease = leases[instance];
    return register(instance).thenCompose(up -> client(instance).revoke(oldLease));
  }

  private CompletableFuture<Void> restart(int instance) {
    return client(instance).delete(key(instance)).thenCompose(gone -> register(instance));
  }

  private CompletableFuture<Void> register(int instance) {
    long lease = nextLease++;
    return client(instance)
        .grant(lease, shape.ttlSeconds)
        .thenCompose(granted -> {
          leases[instance] = lease;
          PutRequest.Builder put = PutRequest.newBuilder().setKey(key(instance));
          return client(instance).put(put.setValue(value()).setLease(lease).build());
        });
  }

  private CompletableFuture<Void> revoke(int instance) {
    return client(instance).revoke(leases[instance]);
  }

  private CompletableFuture<Integer> forEachInstance(IntFunction<CompletableFuture<Void>> step) {
    return driver.repeat(
        CONCURRENT_REGISTRATIONS, instance -> instance < shape.instances, step::apply);
  }

  private Client client(int instance) {
    return clients.get(instance % shape.clients);
  }

  /** Returns an instance's key. In the catalog, it changes with each lease, like a pod's name. */
  private ByteString key(int instance) {
    String suffix = shape.inCatalog ? "-" + Long.toHexString(leases[instance]) : "";
    return ByteString.copyFromUtf8(prefix(instance % shape.services) + instance + suffix);
  }

  private ByteString value() {
    int record = random.nextInt(DISTINCT_RECORDS);
    return shape.inCatalog
        ? ByteString.copyFrom(records, record * EurekaRecords.BYTES, EurekaRecords.BYTES)
        : ByteString.copyFromUtf8(Integer.toString(record));
  }

  private List<String> prefixes(int client, int count, int services) {
    return IntStream.range(client * count, (client + 1) * count)
        .mapToObj(number -> prefix(number % services))
        .toList();
  }

  private String prefix(int service) {
    return (shape.inCatalog ? "/services/s" : "bench-service-") + service + "/";
  }
}

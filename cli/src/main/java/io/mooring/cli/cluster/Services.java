package io.mooring.cli.cluster;

import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.member.bootstrap.RemoteCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The services of the demo, in the client's registry. Every 10 s the oldest instance leaves, and a
 * new one of its service is registered.
 */
final class Services implements AutoCloseable {

  private static final List<String> NAMES =
      List.of("cart", "catalog", "checkout", "payment", "search");
  private static final int INSTANCES = 2 * NAMES.size();
  private static final long CHANGE_NS = TimeUnit.SECONDS.toNanos(10);

  private final RemoteCluster cluster;
  private final Queue<Registration> registrations = new ConcurrentLinkedQueue<>();

  /** Prepares the services for members with these URLs, separated by commas. */
  Services(String endpoints) {
    cluster = new RemoteCluster(Map.of("endpoints", endpoints), Duration.ofSeconds(30));
  }

  /** Registers the first instances. Blocks. */
  void start() {
    List<CompletableFuture<Registration>> first =
        IntStream.range(0, INSTANCES).mapToObj(this::register).toList();
    first.forEach(registering -> registrations.add(cluster.await(registering)));
    replaceOldestLater(INSTANCES);
  }

  private CompletableFuture<Registration> register(int number) {
    String url = "http://10.0.0." + (1 + number % 250) + ":8080";
    ServiceInstance instance =
        ServiceInstance.builder(NAMES.get(number % NAMES.size()), url)
            .version("1." + number / INSTANCES)
            .zone(number % 2 == 0 ? "east" : "west")
            .build();
    return cluster.client().registry().register(instance);
  }

  private void replaceOldestLater(int number) {
    cluster.transport().schedule(CHANGE_NS, () -> replaceOldest(number));
  }

  /** An instance that cannot be registered replaces none. */
  private void replaceOldest(int number) {
    replaceOldestLater(number + 1);
    var unused =
        register(number)
            .thenCompose(
                added -> {
                  registrations.add(added);
                  return registrations.remove().deregister();
                });
  }

  @Override
  public void close() {
    cluster.close();
  }
}

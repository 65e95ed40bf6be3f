package io.mooring.cli.cluster;

import io.mooring.api.registry.Regions;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.ServiceName;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.member.bootstrap.RemoteCluster;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The demo's services, registered through the Java client. Every 10 s, the oldest instance is
 * replaced by a new instance of the same service. The exceptions, which never change, are one
 * drained instance and a few instances that use other frameworks' key layouts.
 */
final class DemoServices implements AutoCloseable {

  static final List<String> NAMES = List.of("cart", "catalog", "checkout", "payment", "search");
  private static final List<String> TEAMS =
      List.of("shop", "shop", "orders", "billing", "discovery");
  private static final int INSTANCES = 2 * NAMES.size();
  private static final long REPLACEMENT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

  private final RemoteCluster cluster;
  private final List<String> regions;
  private final DemoWorkload workload;
  private final DemoDatabases databases;
  private final Queue<Registration> registrations = new ConcurrentLinkedQueue<>();

  /**
   * Creates the services for a comma-separated list of client URLs.
   *
   * @param regions the regions over which to spread each service's instances; may be empty
   */
  DemoServices(String endpoints, List<String> regions) {
    this.regions = regions;
    cluster = new RemoteCluster(Map.of("endpoints", endpoints), Duration.ofSeconds(30));
    workload = new DemoWorkload(endpoints);
    databases = new DemoDatabases(cluster);
  }

  List<String> regions() {
    return regions;
  }

  /** Registers the initial instances. Blocks. */
  void start() {
    List<CompletableFuture<Registration>> first =
        IntStream.range(0, INSTANCES).mapToObj(this::register).toList();
    first.forEach(registering -> registrations.add(cluster.await(registering)));
    registerDrained();
    registerOtherFrameworks(
        cluster.await(cluster.client().openSession(Duration.ofSeconds(30))).leaseId());
    databases.start();
    workload.start();
    replaceOldestLater(INSTANCES);
  }

  private void registerDrained() {
    String drain = "{\"drain\":true,\"by\":\"ana\",\"reason\":\"slow disk\"}";
    cluster.await(
        cluster
            .client()
            .put(
                new InstanceName(ServiceName.of("payment"), "10.0.1.9:8080").overrideKey(), drain));
    cluster.await(cluster.client().registry().register(instance(3, "10.0.1.9")));
  }

  /** Writes the keys that Kratos, Kitex and Dubbo would write. */
  private void registerOtherFrameworks(long leaseId) {
    List<Put> puts = new ArrayList<>();
    for (int i = 1; i <= 2; i++) {
      puts.add(
          Put.of(
              "/microservices/inventory/inventory-" + i,
              """
              {"id":"inventory-%1$s","name":"inventory","version":"v2.3.0",\
              "metadata":{"zone":"%2$s","team":"warehouse"},\
              "endpoints":["grpc://10.0.2.%1$s:9000"]}\
              """
                  .formatted(i, zone(i))));
      puts.add(
          Put.of(
              "kitex/registry-etcd/recommend/10.0.3." + i + ":8888",
              """
              {"network":"tcp","address":"10.0.3.%s:8888","weight":%s,"tags":{"zone":"%s"}}\
              """
                  .formatted(i, 10 * i, zone(i))));
    }
    String url = "dubbo://10.0.4.1:20880/com.example.Invoices?application=billing&version=1.0.0";
    puts.add(
        Put.of(
            "/dubbo/com.example.Invoices/providers/"
                + URLEncoder.encode(url, StandardCharsets.UTF_8),
            Long.toString(leaseId)));
    puts.forEach(put -> cluster.await(cluster.client().execute(put.withLease(leaseId))));
  }

  private CompletableFuture<Registration> register(int number) {
    return cluster.client().registry().register(instance(number, "10.0.0." + (1 + number % 250)));
  }

  private ServiceInstance instance(int number, String host) {
    boolean canary = number % 7 == 6;
    var builder =
        ServiceInstance.builder(NAMES.get(number % NAMES.size()), "http://" + host + ":8080")
            .endpoint("grpc://" + host + ":9090")
            .version("1." + number / INSTANCES + ".0")
            .zone(zone(number))
            .weight(canary ? 10 : 100)
            .metadata("team", TEAMS.get(number % TEAMS.size()))
            .metadata("track", canary ? "canary" : "stable");
    if (!regions.isEmpty()) {
      builder.metadata(Regions.METADATA_KEY, regions.get(number % regions.size()));
    }
    return builder.build();
  }

  private static String zone(int number) {
    return number % 2 == 0 ? "east" : "west";
  }

  private void replaceOldestLater(int number) {
    cluster.transport().schedule(REPLACEMENT_INTERVAL_NS, () -> replaceOldest(number));
  }

  /** Registers a new instance and, only if that succeeds, deregisters the oldest one. */
  private void replaceOldest(int number) {
    replaceOldestLater(number + 1);
    var _ =
        register(number)
            .thenCompose(added -> {
              registrations.add(added);
              return registrations.remove().deregister();
            });
  }

  @Override
  public void close() {
    workload.close();
    databases.close();
    cluster.close();
  }
}

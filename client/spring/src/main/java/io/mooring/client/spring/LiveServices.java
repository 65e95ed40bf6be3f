package io.mooring.client.spring;

import io.mooring.client.Discovery;
import io.mooring.client.Registry;
import io.mooring.client.spring.internal.SpringInstance;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.springframework.cloud.client.ServiceInstance;

/**
 * The services that the application has asked for, each kept current by a watch. Only the first
 * question about a service waits for Mooring. Thread-safe.
 */
final class LiveServices implements AutoCloseable {
  /** Beyond this many, names without instances are dropped: a gateway may take them from URLs. */
  private static final int MANY = 1000;

  private final Registry registry;
  private final ConcurrentMap<String, Service> services = new ConcurrentHashMap<>();

  LiveServices(Registry registry) {
    this.registry = registry;
  }

  CompletableFuture<List<String>> names() {
    return registry.services();
  }

  CompletableFuture<List<ServiceInstance>> instances(String name) {
    Service service = services.get(name);
    if (service == null) {
      if (services.size() >= MANY) {
        services.values().stream().filter(Service::isEmpty).forEach(Service::close);
      }
      service = services.computeIfAbsent(name, Service::new);
    }
    return service.instances();
  }

  @Override
  public void close() {
    services.values().forEach(Service::close);
  }

  private record Snapshot(
      List<io.mooring.client.ServiceInstance> source, List<ServiceInstance> instances) {}

  private final class Service {
    private final String name;
    private final Discovery discovery;
    private volatile Snapshot snapshot = new Snapshot(List.of(), List.of());

    Service(String name) {
      this.name = name;
      discovery = registry.discover(name);
    }

    CompletableFuture<List<ServiceInstance>> instances() {
      return discovery.ready().thenApply(this::convert);
    }

    @SuppressWarnings("ReferenceEquality") // Each change is a new list.
    private List<ServiceInstance> convert(List<io.mooring.client.ServiceInstance> source) {
      Snapshot last = snapshot;
      if (source != last.source()) {
        last =
            new Snapshot(
                source, source.stream().<ServiceInstance>map(SpringInstance::new).toList());
        snapshot = last;
      }
      return last.instances();
    }

    boolean isEmpty() {
      return discovery.instances().isEmpty();
    }

    void close() {
      services.remove(name, this);
      discovery.close();
    }
  }
}

package io.mooring.client.spring;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Registry;
import io.mooring.client.internal.ServiceReference;
import io.mooring.client.spring.internal.SpringInstance;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;

/**
 * Caches the services that the application has looked up, and keeps each one current with a watch.
 * Only the first attempt to list a service waits for Mooring. Thread-safe.
 */
final class LiveServices implements AutoCloseable {
  /**
   * The cache size at which services without instances are evicted. A gateway may take arbitrary
   * service names from request URLs.
   */
  private static final int EVICTION_THRESHOLD = 1000;

  private final Registry registry;
  private final Runnable onChange;
  private final ServiceNames names;
  private final ConcurrentMap<String, Service> services = new ConcurrentHashMap<>();

  LiveServices(MooringClient client, Runnable onChange) {
    this.registry = client.registry().allRegions(); // InstanceSelector applies the region
    this.onChange = onChange;
    this.names = new ServiceNames(client, onChange);
  }

  /**
   * Returns the service names. Never fails: a user without permission to list the registry gets the
   * services that the application is already watching. Qualified names are omitted, so that a
   * gateway's discovery locator never publishes another namespace's service.
   */
  CompletableFuture<List<String>> names() {
    return knownNames().thenApply(List::copyOf);
  }

  /** Returns the instances of the named service, falling back to a case-insensitive match. */
  CompletableFuture<List<ServiceInstance>> instances(String name) {
    CompletableFuture<List<ServiceInstance>> exact = service(name).instances();
    return exact
        .handle((found, failure) -> found != null ? found.isEmpty() : isDeniedOrNotFound(failure))
        .thenCompose(missing -> missing ? instancesIgnoringCase(name) : completedFuture(List.of()))
        .thenCompose(found -> found.isEmpty() ? exact : completedFuture(found));
  }

  @Override
  public void close() {
    names.close();
    services.values().forEach(Service::close);
  }

  private CompletableFuture<SortedSet<String>> knownNames() {
    return names
        .get()
        .thenApply(known -> {
          services.values().stream()
              .filter(Service::hasInstances)
              .forEach(up -> known.add(up.name));
          known.removeIf(ServiceReference::isQualified);
          return known;
        });
  }

  private CompletableFuture<List<ServiceInstance>> instancesIgnoringCase(String name) {
    return spellingOf(name)
        .thenCompose(spelling -> service(spelling).instances())
        .exceptionally(failure -> List.of());
  }

  private CompletableFuture<String> spellingOf(String name) {
    String lowercase = name.toLowerCase(Locale.ROOT);
    if (ServiceReference.isQualified(name)) {
      return completedFuture(lowercase); // only the application's own namespace is listed
    }
    return knownNames()
        .thenApply(known ->
            known.contains(name)
                ? name
                : known.stream().filter(name::equalsIgnoreCase).findFirst().orElse(lowercase));
  }

  private static boolean isDeniedOrNotFound(@Nullable Throwable failure) {
    return failure != null
        && failure.getCause() instanceof MooringException rejection
        && (rejection.reason() == MooringException.Reason.PERMISSION_DENIED
            || rejection.reason() == MooringException.Reason.NOT_FOUND);
  }

  private Service service(String name) {
    Service service = services.get(name);
    if (service != null) {
      return service;
    }
    if (services.size() >= EVICTION_THRESHOLD) {
      services.values().stream().filter(Service::isUnused).forEach(Service::close);
    }
    return services.computeIfAbsent(name, Service::new);
  }

  private final class Service {
    private final String name;
    private final Discovery discovery;
    private final CompletableFuture<Void> firstAttempt = new CompletableFuture<>();

    /** Null until the first instance list arrives. */
    private volatile @Nullable List<ServiceInstance> instances;

    Service(String name) {
      this.name = name;
      discovery = registry.discover(name, this::update);
      var _ =
          discovery
              .ready()
              .exceptionally(failure -> {
                firstAttempt.completeExceptionally(failure);
                return List.of();
              });
    }

    /** If the first attempt failed, this fails immediately until the watch delivers a list. */
    CompletableFuture<List<ServiceInstance>> instances() {
      return instances != null
          ? completedFuture(lastKnownInstances())
          : firstAttempt
              .exceptionallyCompose(this::latestFailure)
              .thenApply(listed -> lastKnownInstances());
    }

    /** A service in another namespace can fail for a new reason, such as after a role is fixed. */
    private CompletableFuture<Void> latestFailure(Throwable first) {
      try {
        var _ = discovery.instances();
        return failedFuture(first);
      } catch (MooringException latest) {
        return failedFuture(latest);
      }
    }

    boolean hasInstances() {
      return !lastKnownInstances().isEmpty();
    }

    boolean isUnused() {
      return firstAttempt.isDone() && !hasInstances();
    }

    void close() {
      services.remove(name, this);
      discovery.close();
    }

    private List<ServiceInstance> lastKnownInstances() {
      List<ServiceInstance> known = instances;
      return known == null ? List.of() : known;
    }

    private void update(List<io.mooring.client.ServiceInstance> latest) {
      boolean changed = hasInstances() || !latest.isEmpty();
      instances = latest.stream().<ServiceInstance>map(it -> new SpringInstance(name, it)).toList();
      firstAttempt.complete(null);
      if (changed) {
        onChange.run();
      }
    }
  }
}

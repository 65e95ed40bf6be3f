package io.mooring.client.spring;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Registry;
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
 * The services that the application has asked for, each kept current by a watch. Only the first
 * attempt to list a service waits for Mooring. Thread-safe.
 */
final class LiveServices implements AutoCloseable {
  /** Beyond this many, names without instances are dropped: a gateway may take them from URLs. */
  private static final int MANY = 1000;

  private final Registry registry;
  private final Runnable onChange;
  private final ServiceNames names;
  private final ConcurrentMap<String, Service> services = new ConcurrentHashMap<>();

  LiveServices(MooringClient client, Runnable onChange) {
    this.registry = client.registry();
    this.onChange = onChange;
    this.names = new ServiceNames(client, onChange);
  }

  /** Never fails. A user who may not list the registry gets the services that it follows. */
  CompletableFuture<List<String>> names() {
    return knownNames().thenApply(List::copyOf);
  }

  /** The instances of the service with this name, or else of one whose name differs in case. */
  CompletableFuture<List<ServiceInstance>> instances(String name) {
    CompletableFuture<List<ServiceInstance>> exact = service(name).instances();
    return exact
        .handle((found, failure) -> found != null ? found.isEmpty() : isDenied(failure))
        .thenCompose(missing -> missing ? ignoringCase(name) : completedFuture(List.of()))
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
        .thenApply(
            known -> {
              services.values().stream().filter(Service::isUp).forEach(up -> known.add(up.name));
              return known;
            });
  }

  private CompletableFuture<List<ServiceInstance>> ignoringCase(String name) {
    return knownNames()
        .thenApply(
            known ->
                known.contains(name)
                    ? name
                    : known.stream()
                        .filter(name::equalsIgnoreCase)
                        .findFirst()
                        .orElse(name.toLowerCase(Locale.ROOT)))
        .thenCompose(spelling -> service(spelling).instances())
        .exceptionally(failure -> List.of());
  }

  private static boolean isDenied(@Nullable Throwable failure) {
    return failure != null
        && failure.getCause() instanceof MooringException refusal
        && refusal.reason() == MooringException.Reason.PERMISSION_DENIED;
  }

  private Service service(String name) {
    Service service = services.get(name);
    if (service != null) {
      return service;
    }
    if (services.size() >= MANY) {
      services.values().stream().filter(Service::isUnused).forEach(Service::close);
    }
    return services.computeIfAbsent(name, Service::new);
  }

  private final class Service {
    private final String name;
    private final Discovery discovery;
    private final CompletableFuture<Void> firstAttempt = new CompletableFuture<>();

    /** Null before the first list. */
    private volatile @Nullable List<ServiceInstance> instances;

    Service(String name) {
      this.name = name;
      discovery = registry.discover(name, this::update);
      var unused =
          discovery
              .ready()
              .exceptionally(
                  failure -> {
                    firstAttempt.completeExceptionally(failure);
                    return List.of();
                  });
    }

    /** After a failed first attempt this fails at once, until the watch has brought a list. */
    CompletableFuture<List<ServiceInstance>> instances() {
      return instances != null
          ? completedFuture(known())
          : firstAttempt.thenApply(listed -> known());
    }

    boolean isUp() {
      return !known().isEmpty();
    }

    boolean isUnused() {
      return firstAttempt.isDone() && !isUp();
    }

    void close() {
      services.remove(name, this);
      discovery.close();
    }

    private List<ServiceInstance> known() {
      List<ServiceInstance> known = instances;
      return known == null ? List.of() : known;
    }

    private void update(List<io.mooring.client.ServiceInstance> now) {
      boolean changed = isUp() || !now.isEmpty();
      instances = now.stream().<ServiceInstance>map(SpringInstance::new).toList();
      firstAttempt.complete(null);
      if (changed) {
        onChange.run();
      }
    }
  }
}

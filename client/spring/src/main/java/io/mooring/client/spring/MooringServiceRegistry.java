package io.mooring.client.spring;

import static io.mooring.client.BlockingClient.await;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.internal.AdapterFormat;
import io.mooring.client.internal.RegistrationObserver;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/**
 * Implements Spring Cloud's {@link ServiceRegistry} on Mooring. Accepts any {@link Registration}.
 *
 * <p>A status other than {@code UP} passed to {@link #setStatus} takes precedence. Otherwise, this
 * application's own instance follows its readiness, and any other instance is {@code UP}.
 *
 * <p>Thread-safe. No method waits for Mooring while holding the monitor.
 */
final class MooringServiceRegistry implements ServiceRegistry<Registration>, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(MooringServiceRegistry.class.getName());
  private static final int RETRY_DELAY_S = 2;
  private static final String RETRY_MESSAGE = "Cannot register in Mooring yet: ";

  /** Stands for every failure that an outage causes, because their messages vary by attempt. */
  private static final String OUTAGE = "Mooring is still unavailable";

  /**
   * Maps Mooring's status names, and their equivalents in the Eureka and Consul starters, to
   * statuses.
   */
  private static final Map<String, Status> STATUSES =
      Map.of(
          "UP", Status.UP,
          "CANCEL_OVERRIDE", Status.UP,
          "STARTING", Status.STARTING,
          "DOWN", Status.DOWN,
          "DRAINED", Status.DRAINED,
          "OUT_OF_SERVICE", Status.DRAINED);

  private final MooringClient client;
  private final Registry registry;
  private final MooringProperties properties;
  private final ScheduledExecutorService retries = Threads.scheduler("mooring-registration");
  private final Map<String, Entry> entries = new HashMap<>();
  private Status readiness = Status.STARTING;

  MooringServiceRegistry(MooringClient client, MooringProperties properties) {
    this.client = client;
    this.registry = client.registry();
    this.properties = properties;
  }

  /** Registering an instance again updates its address and metadata. */
  @Override
  public void register(Registration registration) {
    register(registration, () -> {});
  }

  /**
   * Registers an instance and then runs {@code whenStored}. With fail-fast enabled, the callback
   * runs before this method returns. Without it, or if the client is connected to a {@link
   * PartitionedReplica}, the callback runs later, on another thread.
   */
  void register(Registration registration, Runnable whenStored) {
    ServiceInstance instance = toInstance(registration);
    Entry entry;
    synchronized (this) {
      entry = entries.computeIfAbsent(key(registration), key -> new Entry(key, instance));
      entry.instance = instance;
      entry.followsReadiness = registration instanceof OwnRegistration;
    }
    CompletableFuture<Void> attempt = store(entry);
    if (!properties.registration().failFast()) {
      retryOnFailure(attempt, entry, whenStored, "");
      return;
    }
    try {
      if (PartitionedReplica.blocks(attempt, client, properties)) {
        LOG.log(
            Level.WARNING,
            "The Mooring read replica has no leader; registering "
                + entry.key
                + " once it has one");
        retryOnFailure(attempt, entry, whenStored, OUTAGE);
        return;
      }
      await(attempt);
    } catch (MooringException e) {
      synchronized (this) {
        if (entry.stored == null) {
          entries.remove(entry.key, entry);
        }
      }
      String bypass =
          e.reason() == Reason.UNAVAILABLE || e.reason() == Reason.OUTCOME_UNKNOWN
              ? ". To start without Mooring, set mooring.registration.fail-fast=false"
              : "";
      throw new IllegalStateException(
          "cannot register in Mooring: " + explain(e, instance.name()) + bypass, e);
    }
    whenStored.run();
  }

  /** Asynchronously updates the application's own instance, if it is registered. */
  synchronized void updateAsync(OwnRegistration own) {
    Entry entry =
        entries.values().stream().filter(it -> it.followsReadiness).findFirst().orElse(null);
    if (entry == null) {
      return;
    }
    entry.instance = own.toInstance();
    var _ =
        store(entry)
            .exceptionally(failure -> {
              String cause = explain(failure, entry.service);
              LOG.log(Level.WARNING, "The registration update was not stored: " + cause);
              return null;
            });
  }

  @Override
  public void deregister(Registration registration) {
    await(remove(key(registration)));
  }

  /**
   * Blocks until the status is stored. If that fails, the client keeps retrying in the background.
   */
  @Override
  public void setStatus(Registration registration, String status) {
    Status requestedStatus = STATUSES.get(status.toUpperCase(Locale.ROOT));
    if (requestedStatus == null) {
      throw new IllegalArgumentException(
          "unknown status: expected UP, STARTING, DOWN or OUT_OF_SERVICE");
    }
    CompletableFuture<Void> stored;
    synchronized (this) {
      Entry entry = entries.get(key(registration));
      if (entry == null) {
        throw new IllegalStateException(key(registration) + " is not registered in Mooring");
      }
      stored = setOverride(entry, requestedStatus);
    }
    await(stored);
  }

  /**
   * Sets the status asynchronously. Does nothing if the instance is not registered or Mooring has
   * no such status.
   */
  synchronized void setStatusAsync(Registration registration, String status) {
    Entry entry = entries.get(key(registration));
    Status requestedStatus = STATUSES.get(status.toUpperCase(Locale.ROOT));
    if (entry != null && requestedStatus != null) {
      var _ = setOverride(entry, requestedStatus);
    }
  }

  /**
   * Returns the last stored status, taking an operator's drain into account, or {@code UNKNOWN} if
   * none has been stored.
   */
  @Override
  @SuppressWarnings({
    "unchecked",
    "TypeParameterUnusedInFormals"
  }) // Required by Spring's signature.
  public synchronized <T> T getStatus(Registration registration) {
    Entry entry = entries.get(key(registration));
    if (entry == null || entry.stored == null) {
      return (T) "UNKNOWN";
    }
    Status status = entry.stored.instance().status();
    return (T) (status == Status.DRAINED ? "OUT_OF_SERVICE" : status.name());
  }

  synchronized void setReadiness(Status status) {
    readiness = status;
    for (Entry entry : entries.values()) {
      if (entry.followsReadiness) {
        var _ = storeStatus(entry);
      }
    }
  }

  @Override
  public void close() {
    retries.shutdown();
    List<String> keys;
    synchronized (this) {
      keys = List.copyOf(entries.keySet());
    }
    await(
        CompletableFuture.allOf(
            keys.stream().map(this::remove).toArray(CompletableFuture<?>[]::new)));
  }

  /**
   * Retries until the instance is stored, and warns whenever the problem changes.
   *
   * @param reported the problem that was last reported; empty if there is none
   */
  private void retryOnFailure(
      CompletableFuture<Void> attempt, Entry entry, Runnable whenStored, String reported) {
    var _ =
        attempt.whenCompleteAsync(
            (stored, failure) -> {
              if (!isCurrent(entry)) {
                return;
              }
              if (failure != null) {
                String problem = report(failure, entry, reported);
                var _ =
                    retries.schedule(
                        () -> retryOnFailure(store(entry), entry, whenStored, problem),
                        RETRY_DELAY_S,
                        TimeUnit.SECONDS);
                return;
              }
              try {
                whenStored.run();
              } catch (RuntimeException e) {
                LOG.log(Level.WARNING, "A registration listener failed", e);
              }
            },
            retries);
  }

  /** Logs a failed attempt, as a warning only if its problem is new, and returns the problem. */
  private String report(Throwable failure, Entry entry, String reported) {
    MooringException outage =
        unwrap(failure) instanceof MooringException error
                && Diagnosis.isUnavailable(error, properties)
            ? error
            : null;
    String problem = outage == null ? explain(failure, entry.service) : OUTAGE;
    if (problem.equals(reported)) {
      LOG.log(Level.DEBUG, RETRY_MESSAGE + problem);
    } else if (outage == null) {
      LOG.log(Level.WARNING, RETRY_MESSAGE + problem);
    } else {
      var _ =
          PartitionedReplica.diagnose(outage, client, properties, accessFor(entry.service))
              .thenAccept(cause -> {
                if (isPending(entry)) {
                  LOG.log(Level.WARNING, RETRY_MESSAGE + cause);
                }
              });
    }
    return problem;
  }

  /** Explains why a service could not be registered, and how to fix it. */
  private String explain(Throwable failure, String service) {
    Throwable cause = unwrap(failure);
    return cause instanceof MooringException error
        ? Diagnosis.of(error, properties, accessFor(service))
        : String.valueOf(cause);
  }

  private String accessFor(String service) {
    return AdapterFormat.describeRegistrationAccess(registry.namespace(), service);
  }

  private static @Nullable Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  /** Registers or updates the instance once any attempt in progress has finished. */
  private synchronized CompletableFuture<Void> store(Entry entry) {
    entry.attempt = entry.attempt.exceptionally(failure -> null).thenCompose(done -> write(entry));
    return entry.attempt.copy();
  }

  private synchronized CompletableFuture<Void> write(Entry entry) {
    if (!isCurrent(entry)) {
      return completedFuture(null);
    }
    ServiceInstance instance = entry.instance.toBuilder().status(effectiveStatus(entry)).build();
    if (entry.stored != null) {
      return entry.stored.update(instance).exceptionallyCompose(e -> reopenIfClosed(entry, e));
    }
    entry.registering = registry.register(instance);
    return entry.registering.thenAccept(stored -> onRegistered(entry, stored, instance.status()));
  }

  /**
   * Registers again if the registration was closed. The test kit's reset closes a stub's
   * registration, and the next test may register the same stub.
   */
  private synchronized CompletableFuture<Void> reopenIfClosed(Entry entry, Throwable failure) {
    if (failure instanceof MooringException error && error.reason() == Reason.CLOSED) {
      entry.stored = null;
      return write(entry);
    }
    return CompletableFuture.failedFuture(failure);
  }

  private synchronized void onRegistered(
      Entry entry, io.mooring.client.Registration stored, Status written) {
    if (!isCurrent(entry)) {
      var _ = stored.deregister();
      return;
    }
    LOG.log(Level.INFO, "Registered in Mooring: " + entry.key);
    entry.stored = stored;
    if (entry.followsReadiness) {
      RegistrationObserver.ALL.forEach(testKit -> testKit.ownedByApplication(stored));
    }
    if (effectiveStatus(entry) != written) {
      var _ = storeStatus(entry);
    }
  }

  /**
   * Deregisters an instance. The result completes within two failover timeouts, so that a Mooring
   * outage does not hold up shutdown.
   */
  private synchronized CompletableFuture<Void> remove(String key) {
    Entry entry = entries.remove(key);
    if (entry != null && entry.stored != null) {
      long waitMs = 2 * properties.failoverTimeout().toMillis();
      return entry
          .stored
          .deregister()
          .copy()
          .completeOnTimeout(null, waitMs, TimeUnit.MILLISECONDS);
    }
    if (entry != null && entry.registering != null) {
      entry.registering.cancel(false);
    }
    return completedFuture(null);
  }

  private CompletableFuture<Void> setOverride(Entry entry, Status status) {
    entry.override = status;
    return storeStatus(entry);
  }

  /**
   * Stores the status; the client retries until it succeeds. If the instance is not registered yet,
   * the initial registration includes the status.
   */
  private CompletableFuture<Void> storeStatus(Entry entry) {
    return entry.stored == null
        ? completedFuture(null)
        : entry.stored.setStatus(effectiveStatus(entry));
  }

  private Status effectiveStatus(Entry entry) {
    return entry.override == Status.UP && entry.followsReadiness ? readiness : entry.override;
  }

  private synchronized boolean isPending(Entry entry) {
    return isCurrent(entry) && entry.stored == null;
  }

  private synchronized boolean isCurrent(Entry entry) {
    return entry.equals(entries.get(entry.key));
  }

  private static ServiceInstance toInstance(Registration registration) {
    if (registration instanceof OwnRegistration own) {
      return own.toInstance();
    }
    String url = (registration.isSecure() ? "https://" : "http://") + address(registration);
    Map<String, String> metadata = registration.getMetadata();
    return ServiceInstance.builder(registration.getServiceId(), url)
        .id(id(registration))
        .metadata(metadata == null ? Map.of() : metadata)
        .build();
  }

  private static String key(Registration registration) {
    return registration.getServiceId() + "/" + id(registration);
  }

  private static String id(Registration registration) {
    String id = registration.getInstanceId();
    return id != null ? id : address(registration);
  }

  private static String address(Registration registration) {
    return OwnRegistration.bracketed(registration.getHost()) + ":" + registration.getPort();
  }

  /**
   * The state of one instance from {@code register} to {@code deregister}. Guarded by the
   * registry's monitor.
   */
  private static final class Entry {
    final String key;
    final String service;
    ServiceInstance instance;
    boolean followsReadiness;
    Status override = Status.UP;
    CompletableFuture<Void> attempt = completedFuture(null);
    @Nullable CompletableFuture<io.mooring.client.Registration> registering;
    io.mooring.client.@Nullable Registration stored;

    Entry(String key, ServiceInstance instance) {
      this.key = key;
      this.service = instance.name();
      this.instance = instance;
    }
  }
}

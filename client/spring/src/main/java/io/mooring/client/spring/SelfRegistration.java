package io.mooring.client.spring;

import static io.mooring.client.BlockingClient.await;

import io.mooring.client.MooringException;
import io.mooring.client.Registration;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.spring.internal.SpringInstance;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;

/**
 * Keeps this application in the registry, with Boot's readiness as its status. The default phase is
 * the last to start and the first to stop: the web server listens before the application appears,
 * and finishes its requests after it has left.
 */
final class SelfRegistration
    implements SmartLifecycle,
        AutoServiceRegistration,
        ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {
  private static final System.Logger LOG = System.getLogger(SelfRegistration.class.getName());
  private static final int RETRY_S = 2;

  private final Registry registry;
  private final OwnInstance own;
  private final MooringProperties properties;
  private final ApplicationContext context;

  private Status status = Status.STARTING;
  private @Nullable Registration registration;

  /** Stands for the time from one start to the next stop, so that late attempts find it over. */
  private @Nullable Object run;

  SelfRegistration(
      Registry registry,
      OwnInstance own,
      MooringProperties properties,
      ApplicationContext context) {
    this.registry = registry;
    this.own = own;
    this.properties = properties;
    this.context = context;
  }

  @Override
  public void start() {
    ServiceInstance instance = own.describe().orElse(null);
    if (instance == null) {
      LOG.log(
          Level.INFO, "Not registering in Mooring: no web server, no mooring.registration.port");
      return;
    }
    Object started = new Object();
    synchronized (this) {
      run = started;
    }
    if (!properties.registration().failFast()) {
      keepTrying(instance, started);
      return;
    }
    try {
      await(register(instance, started));
    } catch (MooringException e) {
      throw new IllegalStateException(
          "cannot register in Mooring: "
              + e.getMessage()
              + ". Check mooring.endpoints, or set mooring.registration.fail-fast=false",
          e);
    }
  }

  @Override
  public void stop() {
    Registration leaving;
    synchronized (this) {
      run = null;
      leaving = registration;
      registration = null;
    }
    if (leaving != null) {
      leaving.close();
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return run != null;
  }

  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
    // The events of child contexts, such as that of the management server, arrive here too.
    if (event.getSource() instanceof ApplicationContext source && !source.equals(context)) {
      return;
    }
    status = event.getState() == ReadinessState.ACCEPTING_TRAFFIC ? Status.UP : Status.DOWN;
    publishStatus();
  }

  private void keepTrying(ServiceInstance instance, Object started) {
    if (!isAwaited(started)) {
      return;
    }
    var unused =
        register(instance, started)
            .exceptionally(
                failure -> {
                  LOG.log(Level.WARNING, "Cannot register in Mooring yet: " + failure.getMessage());
                  CompletableFuture.delayedExecutor(RETRY_S, TimeUnit.SECONDS)
                      .execute(() -> keepTrying(instance, started));
                  return null;
                });
  }

  private CompletableFuture<Void> register(ServiceInstance instance, Object started) {
    return registry
        .register(instance.toBuilder().status(Status.STARTING).build())
        .thenAccept(
            stored -> {
              if (adopt(stored, started)) {
                LOG.log(
                    Level.INFO, "Registered in Mooring: " + instance.name() + "/" + instance.id());
                context.publishEvent(
                    new InstanceRegisteredEvent<>(this, new SpringInstance(instance)));
              } else {
                var unused = stored.deregister();
              }
            });
  }

  private synchronized boolean isAwaited(Object started) {
    return started.equals(run) && registration == null;
  }

  private synchronized boolean adopt(Registration stored, Object started) {
    if (!isAwaited(started)) {
      return false;
    }
    registration = stored;
    publishStatus();
    return true;
  }

  /** The registration keeps trying by itself if the change cannot be stored now. */
  private synchronized void publishStatus() {
    if (registration != null && status != Status.STARTING) {
      var unused = registration.setStatus(status);
    }
  }
}

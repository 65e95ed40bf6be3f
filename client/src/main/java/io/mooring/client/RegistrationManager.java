package io.mooring.client;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.LeaseKeeper;
import io.mooring.client.internal.RegistrationObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one client's registrations in the store. It owns what they share: the lease, one override
 * watch per service, and the queue of {@link InstancePublisher}s that are due to be written.
 *
 * <p>It does not use the client's shared lease, because the client revokes that lease as soon as it
 * is considered lost. After an outage the cluster still has the lease, and revoking it would remove
 * every instance just as the consumers reconnect. Instead, the keys move to a new lease, and the
 * old one expires with no keys attached.
 *
 * <p>All fields are confined to {@link #steps}.
 */
final class RegistrationManager {

  /**
   * Limits concurrent writes, so that re-registering thousands of instances does not crowd out the
   * application's calls.
   */
  private static final int MAX_CONCURRENT_WRITES = 64;

  /**
   * How many recent leases count as ours. A key stays on an older lease only if every later write
   * has failed.
   */
  private static final int MAX_RECENT_LEASES = 16;

  private final MooringClient client;
  private final LeaseKeeper keeper;
  private final long ttlSeconds;
  private final StepExecutor steps;
  private final Map<String, Service> services = new HashMap<>();
  private final Set<InstancePublisher> dueForWrite = new LinkedHashSet<>();
  private final Deque<Long> recentLeaseIds = new ArrayDeque<>();

  private @Nullable Session session;
  private boolean openingSession;
  private int writesInFlight;
  private boolean closed;
  private long nextWarningNs = System.nanoTime();

  RegistrationManager(MooringClient client, LeaseKeeper keeper, long ttlSeconds) {
    this.client = client;
    this.keeper = keeper;
    this.ttlSeconds = ttlSeconds;
    this.steps = new StepExecutor(client.transport());
    client.transport().region.addListener(() -> steps.run(this::rewriteAll));
  }

  CompletableFuture<Registration> register(ServiceInstance instance) {
    CompletableFuture<Registration> created = new CompletableFuture<>();
    CompletableFuture<Void> stored = new CompletableFuture<>();
    Runnable withdraw = () -> steps.then(created, RegistrationManager::withdraw, error -> {});
    CompletableFuture<Registration> result =
        steps.toCallerFuture(stored.thenCompose(done -> created), withdraw);
    steps.run(() -> {
      if (closed) {
        stored.completeExceptionally(new MooringException(Reason.CLOSED, "the client is closed"));
        return;
      }
      Service service = services.computeIfAbsent(instance.name(), Service::new);
      InstancePublisher publisher =
          service.publishers.computeIfAbsent(
              instance.id(), id -> new InstancePublisher(this, client, steps, instance));
      if (publisher.isTaken()) {
        stored.completeExceptionally(
            new MooringException(
                Reason.ALREADY_EXISTS,
                "this client has already registered " + instance.name() + "/" + instance.id()));
        return;
      }
      Registration registration = new Registration(this, publisher, instance);
      for (RegistrationObserver observer : RegistrationObserver.ALL) {
        observer.opened(
            registration,
            client.transport().initialEndpoints(),
            registration::closeAsync,
            registration.ended());
      }
      created.complete(registration);
      publisher.open(registration, result, instance, stored);
      steps.then(stored, done -> {}, error -> withdraw.run());
      failOnTimeout(stored, Reason.UNAVAILABLE, "the registration of " + instance.name());
    });
    return result;
  }

  private static void withdraw(Registration unwanted) {
    var _ = unwanted.closeAsync();
  }

  /**
   * Runs a change to an {@link InstancePublisher} as a step. The change must complete the future
   * passed to it.
   */
  CompletableFuture<Void> submitChange(Consumer<CompletableFuture<Void>> change) {
    CompletableFuture<Void> stored = new CompletableFuture<>();
    steps.run(() -> change.accept(stored));
    failOnTimeout(stored, Reason.OUTCOME_UNKNOWN, "the registration update");
    return client
        .transport()
        .publish(
            stored.exceptionallyCompose(e -> CompletableFuture.failedFuture(asOutcomeUnknown(e))));
  }

  /**
   * Reports a rejected change as {@code OUTCOME_UNKNOWN}, because the change will be retried and no
   * other {@link Reason} tells the caller that a write may still be applied.
   */
  private static Throwable asOutcomeUnknown(Throwable error) {
    if (!(error instanceof MooringException rejection)) {
      return error;
    }
    return switch (rejection.reason()) {
      case CLOSED, INVALID_REQUEST, OUTCOME_UNKNOWN -> rejection;
      default ->
          new MooringException(
              Reason.OUTCOME_UNKNOWN,
              "the registration update has not been stored yet and will be retried: "
                  + rejection.getMessage(),
              rejection);
    };
  }

  CompletableFuture<Void> deregister(Registration owner, InstancePublisher publisher) {
    CompletableFuture<Void> removed = new CompletableFuture<>();
    steps.run(() -> publisher.close(owner, removed));
    steps.after(client.transport().timeout().toNanos(), removed, () -> removed.complete(null));
    return client.transport().publish(removed.exceptionally(error -> null));
  }

  CompletableFuture<Void> endedWith(CompletableFuture<Void> closed) {
    return client.transport().endedWith(closed);
  }

  private void failOnTimeout(CompletableFuture<Void> stored, Reason reason, String what) {
    steps.after(
        client.transport().timeout().toNanos(),
        stored,
        () ->
            stored.completeExceptionally(
                new MooringException(reason, "timed out waiting for a member to confirm " + what)));
  }

  /** Queues a publisher for a write. */
  void schedule(InstancePublisher publisher) {
    dueForWrite.add(publisher);
    startDueWrites();
  }

  void onWriteFinished() {
    writesInFlight--;
    startDueWrites();
  }

  /** Removes a publisher whose keys are gone. */
  void remove(InstancePublisher publisher) {
    dueForWrite.remove(publisher);
    Service service = services.get(publisher.name());
    if (service != null
        && service.publishers.remove(publisher.id(), publisher)
        && service.publishers.isEmpty()) {
      services.remove(publisher.name());
      service.overrideWatch.close();
    }
  }

  /**
   * Logs at most once per minute, because a single cause affects every instance on every attempt.
   */
  void warnRejected(String key, MooringException error) {
    long nowNs = System.nanoTime();
    if (nowNs - nextWarningNs >= 0) {
      nextWarningNs = nowNs + TimeUnit.MINUTES.toNanos(1);
      StepExecutor.warn("cannot write " + key + "; retrying", error);
    }
  }

  boolean ownsLease(long leaseId) {
    return recentLeaseIds.contains(leaseId);
  }

  private void startDueWrites() {
    while (writesInFlight < MAX_CONCURRENT_WRITES && !dueForWrite.isEmpty()) {
      Iterator<InstancePublisher> next = dueForWrite.iterator();
      InstancePublisher publisher = next.next();
      next.remove();
      if (closed) {
        publisher.onRejected(new MooringException(Reason.CLOSED, "the client is closed"));
      } else if (tryStartWrite(publisher)) {
        writesInFlight++;
      }
    }
  }

  /**
   * Starts a write and returns true. If the lease or the override watch is not ready yet, returns
   * false; the write is rescheduled once both are ready.
   */
  private boolean tryStartWrite(InstancePublisher publisher) {
    if (!publisher.isOwned()) {
      publisher.delete();
      return true;
    }
    if (session == null) {
      openSession();
      return false;
    }
    Service service = services.get(publisher.name());
    if (service == null || !service.overridesListed) {
      return false;
    }
    publisher.put(session);
    return true;
  }

  private void openSession() {
    if (openingSession) {
      return;
    }
    openingSession = true;
    steps.then(
        keeper.open(ttlSeconds).thenApply(lease -> new Session(lease.disableRevokeOnLoss())),
        opened -> {
          openingSession = false;
          session = opened;
          recentLeaseIds.addFirst(opened.leaseId());
          if (recentLeaseIds.size() > MAX_RECENT_LEASES) {
            recentLeaseIds.removeLast();
          }
          steps.then(opened.ended(), state -> onSessionEnded(opened, state), error -> {});
          rewriteAll();
        },
        error -> {
          closed |= error.reason() == Reason.CLOSED;
          if (!StepExecutor.isTransient(error)) {
            allPublishers().forEach(publisher -> publisher.onRejected(error));
          }
          if (!closed) {
            steps.retry(() -> {
              openingSession = false;
              if (!services.isEmpty()) {
                openSession();
              }
            });
          }
        });
  }

  private void onSessionEnded(Session ended, Session.State state) {
    if (!ended.equals(session)) {
      return;
    }
    closed |= state == Session.State.CLOSED;
    session = null;
    if (closed) {
      allPublishers().forEach(InstancePublisher::scheduleWrite); // fails the waiting callers
    } else if (!services.isEmpty()) {
      openSession(); // every instance is rewritten on the new lease
    }
  }

  /** Handles a put that found the lease missing before any renewal did. */
  void onLeaseNotFound(Session gone) {
    gone.markLost();
    onSessionEnded(gone, Session.State.LOST);
  }

  private void rewriteAll() {
    allPublishers().forEach(InstancePublisher::scheduleWrite);
  }

  private List<InstancePublisher> allPublishers() {
    return services.values().stream().flatMap(it -> it.publishers.values().stream()).toList();
  }

  /** This client's instances of one service, and the watch on their overrides. */
  private final class Service {
    final String name;
    final Map<String, InstancePublisher> publishers = new HashMap<>(2);
    StepExecutor.StepWatch overrideWatch;
    boolean overridesListed;

    Service(String name) {
      this.name = name;
      this.overrideWatch = watch();
    }

    private StepExecutor.StepWatch watch() {
      Watch overrides =
          Watch.prefix(NamespaceKeys.prefix(client.namespace().overrides(), name)).withListing();
      return steps.watch(client, overrides, this::onOverridesChanged, this::onWatchFailed);
    }

    private void onOverridesChanged(WatchUpdate update) {
      int prefixLength = NamespaceKeys.prefix(client.namespace().overrides(), name).length();
      for (WatchEvent event : update.events()) {
        String id = event.key().toString().substring(prefixLength);
        InstancePublisher publisher = publishers.get(id);
        if (overridesListed && publisher != null) {
          publisher.scheduleWrite();
        }
      }
      if (!overridesListed) {
        overridesListed = true;
        List.copyOf(publishers.values()).forEach(InstancePublisher::scheduleWrite);
      }
    }

    private void onWatchFailed(MooringException error) {
      overridesListed = false;
      closed |= error.reason() == Reason.CLOSED;
      MooringException explained =
          new MooringException(
              error.reason(),
              "cannot watch "
                  + NamespaceKeys.prefix(client.namespace().overrides(), name)
                  + ": "
                  + error.getMessage(),
              error);
      List.copyOf(publishers.values()).forEach(publisher -> publisher.onRejected(explained));
      if (!closed) {
        steps.retry(() -> {
          if (equals(services.get(name))) {
            overrideWatch = watch();
          }
        });
      }
    }
  }
}

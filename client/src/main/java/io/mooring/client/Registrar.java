package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.LeaseKeeper;
import io.mooring.client.internal.NamespaceKeys;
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
 * watch per service, and the queue of {@link Publication}s that are due to be written.
 *
 * <p>It does not use the client's shared lease, because that is revoked as soon as it is considered
 * lost. After an outage the cluster still has the lease, and revoking it would remove every
 * instance just as the consumers reconnect. Instead, the keys move to a new lease, and the old one
 * expires with no keys attached.
 *
 * <p>All fields are confined to {@link #steps}.
 */
final class Registrar {

  /**
   * Limits concurrent writes, so that re-registering thousands of instances does not crowd out the
   * application's calls.
   */
  private static final int MAX_WRITES = 64;

  /**
   * How many recent leases count as ours. A key stays on an older lease only if all writes since
   * have failed.
   */
  private static final int REMEMBERED_LEASES = 16;

  private final MooringClient client;
  private final LeaseKeeper keeper;
  private final long ttlSeconds;
  private final Steps steps;
  private final Map<String, Service> services = new HashMap<>();
  private final Set<Publication> due = new LinkedHashSet<>();
  private final Deque<Long> leases = new ArrayDeque<>();

  private @Nullable Session session;
  private boolean opening;
  private int writes;
  private boolean closed;
  private long quietUntilNs = System.nanoTime();

  Registrar(MooringClient client, LeaseKeeper keeper, long ttlSeconds) {
    this.client = client;
    this.keeper = keeper;
    this.ttlSeconds = ttlSeconds;
    this.steps = new Steps(client.transport());
  }

  CompletableFuture<Registration> register(ServiceInstance instance) {
    CompletableFuture<Registration> made = new CompletableFuture<>();
    CompletableFuture<Void> stored = new CompletableFuture<>();
    Runnable withdraw = () -> steps.then(made, Registrar::withdraw, error -> {});
    CompletableFuture<Registration> result =
        steps.handOver(stored.thenCompose(done -> made), withdraw);
    steps.run(
        () -> {
          if (closed) {
            stored.completeExceptionally(
                new MooringException(Reason.CLOSED, "the client is closed"));
            return;
          }
          Service service = services.computeIfAbsent(instance.name(), Service::new);
          Publication publication =
              service.publications.computeIfAbsent(
                  instance.id(), id -> new Publication(this, client, steps, instance));
          if (publication.isTaken()) {
            stored.completeExceptionally(
                new MooringException(
                    Reason.ALREADY_EXISTS,
                    "this client has already registered " + instance.name() + "/" + instance.id()));
            return;
          }
          Registration registration = new Registration(this, publication, instance);
          for (RegistrationObserver observer : RegistrationObserver.ALL) {
            observer.opened(
                registration,
                client.transport().initialEndpoints(),
                registration::closeAsync,
                registration.ended());
          }
          made.complete(registration);
          publication.open(registration, result, instance, stored);
          steps.then(stored, done -> {}, error -> withdraw.run());
          failLate(stored, Reason.UNAVAILABLE, "the registration of " + instance.name());
        });
    return result;
  }

  private static void withdraw(Registration unwanted) {
    var unused = unwanted.closeAsync();
  }

  /** Runs a change to a publication as a step. The change must complete the future passed to it. */
  CompletableFuture<Void> change(Consumer<CompletableFuture<Void>> change) {
    CompletableFuture<Void> stored = new CompletableFuture<>();
    steps.run(() -> change.accept(stored));
    failLate(stored, Reason.OUTCOME_UNKNOWN, "the registration update");
    return client
        .transport()
        .publish(stored.exceptionallyCompose(e -> CompletableFuture.failedFuture(asPending(e))));
  }

  /**
   * Reports a rejected change as {@code OUTCOME_UNKNOWN}, because the change will be retried and no
   * other {@link Reason} tells the caller that a write may still be applied.
   */
  private static Throwable asPending(Throwable error) {
    if (!(error instanceof MooringException refusal)) {
      return error;
    }
    return switch (refusal.reason()) {
      case CLOSED, INVALID_REQUEST, OUTCOME_UNKNOWN -> refusal;
      default ->
          new MooringException(
              Reason.OUTCOME_UNKNOWN,
              "the registration update has not been stored yet and will be retried: "
                  + refusal.getMessage(),
              refusal);
    };
  }

  CompletableFuture<Void> deregister(Registration owner, Publication publication) {
    CompletableFuture<Void> removed = new CompletableFuture<>();
    steps.run(() -> publication.close(owner, removed));
    steps.after(client.transport().timeout().toNanos(), removed, () -> removed.complete(null));
    return client.transport().publish(removed.exceptionally(error -> null));
  }

  CompletableFuture<Void> endedWith(CompletableFuture<Void> closed) {
    return client.transport().endedWith(closed);
  }

  private void failLate(CompletableFuture<Void> stored, Reason reason, String what) {
    steps.after(
        client.transport().timeout().toNanos(),
        stored,
        () ->
            stored.completeExceptionally(
                new MooringException(reason, "timed out waiting for a member to confirm " + what)));
  }

  /** Queues a publication for a write. */
  void schedule(Publication publication) {
    due.add(publication);
    pump();
  }

  void writeReturned() {
    writes--;
    pump();
  }

  /** Forgets a publication whose keys are gone. */
  void remove(Publication publication) {
    due.remove(publication);
    Service service = services.get(publication.name());
    if (service != null
        && service.publications.remove(publication.id(), publication)
        && service.publications.isEmpty()) {
      services.remove(publication.name());
      service.controlKeys.close();
    }
  }

  /**
   * Logs at most once per minute, because a single cause affects every instance on every attempt.
   */
  void warnRefused(String key, MooringException error) {
    long nowNs = System.nanoTime();
    if (nowNs - quietUntilNs >= 0) {
      quietUntilNs = nowNs + TimeUnit.MINUTES.toNanos(1);
      Steps.warn("cannot write " + key + "; retrying", error);
    }
  }

  boolean ownsLease(long leaseId) {
    return leases.contains(leaseId);
  }

  private void pump() {
    while (writes < MAX_WRITES && !due.isEmpty()) {
      Iterator<Publication> next = due.iterator();
      Publication publication = next.next();
      next.remove();
      if (closed) {
        publication.refused(new MooringException(Reason.CLOSED, "the client is closed"));
      } else if (start(publication)) {
        writes++;
      }
    }
  }

  /**
   * Starts a write and returns true, unless the lease or the override watch is not ready yet. In
   * that case the write is rescheduled when they become ready.
   */
  private boolean start(Publication publication) {
    if (!publication.isOwned()) {
      publication.delete();
      return true;
    }
    if (session == null) {
      open();
      return false;
    }
    Service service = services.get(publication.name());
    if (service == null || !service.listed) {
      return false;
    }
    publication.put(session);
    return true;
  }

  private void open() {
    if (opening) {
      return;
    }
    opening = true;
    steps.then(
        keeper.open(ttlSeconds).thenApply(lease -> new Session(lease.expiringWhenLost())),
        opened -> {
          opening = false;
          session = opened;
          leases.addFirst(opened.leaseId());
          if (leases.size() > REMEMBERED_LEASES) {
            leases.removeLast();
          }
          steps.then(opened.ended(), state -> sessionEnded(opened, state), error -> {});
          all().forEach(Publication::rewrite);
        },
        error -> {
          closed |= error.reason() == Reason.CLOSED;
          if (!Steps.isTransient(error)) {
            all().forEach(publication -> publication.refused(error));
          }
          if (!closed) {
            steps.retry(
                () -> {
                  opening = false;
                  if (!services.isEmpty()) {
                    open();
                  }
                });
          }
        });
  }

  private void sessionEnded(Session ended, Session.State state) {
    if (!ended.equals(session)) {
      return;
    }
    closed |= state == Session.State.CLOSED;
    session = null;
    if (closed) {
      all().forEach(Publication::rewrite); // fails the waiting callers
    } else if (!services.isEmpty()) {
      open(); // every instance is rewritten on the new lease
    }
  }

  /** Handles a put that found the lease missing before the next renewal could. */
  void leaseIsGone(Session gone) {
    gone.markLost();
    sessionEnded(gone, Session.State.LOST);
  }

  private List<Publication> all() {
    return services.values().stream().flatMap(it -> it.publications.values().stream()).toList();
  }

  /** This client's instances of one service, and the watch on their overrides. */
  private final class Service {
    final String name;
    final Map<String, Publication> publications = new HashMap<>(2);
    Steps.Watching controlKeys;
    boolean listed;

    Service(String name) {
      this.name = name;
      this.controlKeys = watch();
    }

    private Steps.Watching watch() {
      Watch all =
          Watch.prefix(NamespaceKeys.prefix(client.namespace().control(), name)).withListing();
      return steps.watch(client, all, this::changed, this::failed);
    }

    private void changed(WatchUpdate update) {
      int prefixLength = NamespaceKeys.prefix(client.namespace().control(), name).length();
      for (WatchEvent event : update.events()) {
        String id = event.key().toString().substring(prefixLength);
        Publication publication = publications.get(id);
        if (listed && publication != null) {
          publication.rewrite();
        }
      }
      if (!listed) {
        listed = true;
        List.copyOf(publications.values()).forEach(Publication::rewrite);
      }
    }

    private void failed(MooringException error) {
      listed = false;
      closed |= error.reason() == Reason.CLOSED;
      MooringException explained =
          new MooringException(
              error.reason(),
              "cannot watch "
                  + NamespaceKeys.prefix(client.namespace().control(), name)
                  + ": "
                  + error.getMessage(),
              error);
      List.copyOf(publications.values()).forEach(publication -> publication.refused(explained));
      if (!closed) {
        steps.retry(
            () -> {
              if (equals(services.get(name))) {
                controlKeys = watch();
              }
            });
      }
    }
  }
}

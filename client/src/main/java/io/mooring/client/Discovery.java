package io.mooring.client;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.registry.OverrideValue;
import io.mooring.api.registry.Regions;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.RegistryFormat.StoredInstance;
import io.mooring.client.internal.CallbackMailbox;
import io.mooring.client.internal.ServiceReference;
import io.mooring.client.internal.Transport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A live list of one service's {@code UP} instances, kept current by a watch. While the cluster is
 * unavailable or rejects the watch, the discovery keeps the last known instances and continues to
 * retry. If no endpoint has a leader for the failover timeout, the first list is the last one that
 * a member knows.
 *
 * <p>If the client has a {@linkplain Registry#region region}, the list includes other regions'
 * instances only while none is up in its own. To list them all, use {@link Registry#allRegions}.
 *
 * <p>Operator overrides are applied: drained instances are omitted, and overridden weights replace
 * the registered ones. For instances registered by another framework, this requires permission to
 * read {@code /mooring/registry/control/NAME/}. Without it, the discovery logs one warning and
 * lists those instances as they were registered.
 *
 * <p>For a service in {@linkplain Registry another namespace}, the first list is never empty. Until
 * an instance is up, {@link #ready} and {@link #instances} fail with {@code NOT_FOUND}, and the
 * discovery keeps watching.
 */
public final class Discovery implements AutoCloseable {

  /** A role without read access to overrides is a valid setup, so retry only rarely. */
  private static final long OVERRIDES_RETRY_NS = TimeUnit.MINUTES.toNanos(1);

  private final MooringClient client;
  private final ServiceReference target;
  private final NamespaceKeys keys;
  private final Supplier<String> region;
  private final Consumer<List<ServiceInstance>> listener;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** Completes when the listener's first call has returned, or an empty list was withheld. */
  private final CompletableFuture<Void> firstListDelivered = new CompletableFuture<>();

  /** Runs the update that is due when a running client learns its region. */
  private final CallbackMailbox regionMailbox;

  private final Runnable regionListener = this::onRegionLearned;

  /** Held while the watchers are replaced or closed. */
  private final Lock watchersLock = new ReentrantLock();

  private volatile Watcher watcher;

  /**
   * Null until the service has an instance registered by another framework. For all other
   * instances, members store overrides in the instance's own key, so most services need no second
   * watch.
   */
  private volatile @Nullable Watcher overridesWatcher;

  /** Serializes updates from the two watches, including their listener calls. */
  private final Lock updateLock = new ReentrantLock();

  // Guarded by updateLock. The maps are keyed by instance ID.
  private final Map<String, Entry> entries = new TreeMap<>();
  private final Map<String, OverrideValue> overrides = new HashMap<>();
  private boolean awaitingOverrides;
  private boolean warnedAboutOverrides;

  private record Entry(StoredInstance stored, ServiceInstance effective) {}

  /** Null until the first list arrives. */
  private volatile @Nullable List<ServiceInstance> instances;

  /** Why a service in another namespace has no first list yet. */
  private volatile @Nullable MooringException lookupFailure;

  Discovery(
      MooringClient client,
      ServiceReference target,
      Supplier<String> region,
      Consumer<List<ServiceInstance>> listener) {
    this.client = client;
    this.target = target;
    this.keys = new NamespaceKeys(target.namespace());
    this.region = region;
    this.listener = listener;
    regionMailbox = client.transport().newMailbox();
    client.transport().region.addListener(regionListener);
    watchersLock.lock();
    try {
      watcher = watch(null);
    } finally {
      watchersLock.unlock();
    }
  }

  /**
   * Returns the instances sorted by ID, or an empty list before {@link #ready}. The list is
   * immutable, and the same object is returned until something changes. This is cheap enough to
   * call for every request.
   *
   * @throws MooringException if the service is in another namespace, and has no first list because
   *     the cluster rejects the lookup or no instance is up
   */
  public List<ServiceInstance> instances() {
    List<ServiceInstance> current = instances;
    MooringException failure = lookupFailure;
    if (current == null && failure != null) {
      throw new MooringException(failure.reason(), "" + failure.getMessage(), failure.getCause());
    }
    return current == null ? List.of() : current;
  }

  /**
   * Returns a future that completes with {@link #instances} once the first list has arrived. If no
   * list arrives within the client's timeout, the future fails with {@code UNAVAILABLE}. If the
   * cluster rejects the watch before the first list, it fails with that error. The discovery keeps
   * retrying, and this method may be called again.
   */
  public CompletableFuture<List<ServiceInstance>> ready() {
    return instances != null
        ? CompletableFuture.completedFuture(instances())
        : watcher
            .ready()
            .exceptionallyCompose(error -> CompletableFuture.failedFuture(recordFailure(error)))
            .thenCompose(started -> awaitFirstList())
            .thenApply(done -> instances());
  }

  /** Makes {@link #instances} report a cross-namespace rejection. Returns the error for callers. */
  private Throwable recordFailure(Throwable error) {
    if (target.crossesNamespaces()
        && Transport.unwrap(error) instanceof MooringException failure
        && failure.reason() != Reason.UNAVAILABLE) {
      MooringException explained = target.explain(failure);
      lookupFailure = explained;
      return explained;
    }
    return error;
  }

  /**
   * Waits for the overrides if the first list depends on them. If the overrides watch is rejected,
   * the list is still delivered.
   */
  private CompletableFuture<Void> awaitFirstList() {
    Watcher currentOverridesWatcher = overridesWatcher;
    if (currentOverridesWatcher == null || firstListDelivered.isDone()) {
      return client.transport().publish(firstListDelivered);
    }
    return currentOverridesWatcher
        .ready()
        .exceptionallyCompose(error ->
            Transport.unwrap(error) instanceof MooringException failure
                    && failure.reason() == Reason.UNAVAILABLE
                ? CompletableFuture.failedFuture(error)
                : client.transport().publish(firstListDelivered));
  }

  /**
   * Returns a future that completes when the discovery is closed, or fails with {@code CLOSED} when
   * the client is closed. Nothing else ends a discovery.
   */
  public CompletableFuture<Void> ended() {
    return client.transport().publish(ended);
  }

  /**
   * Stops tracking the service. The future completes when the last listener call has returned, so
   * the listener must not wait for it. The future never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    close();
    Watcher currentOverridesWatcher = overridesWatcher;
    CompletableFuture<Void> closed =
        CompletableFuture.allOf(watcher.closeAsync(), regionMailbox.drained());
    return currentOverridesWatcher == null
        ? closed
        : CompletableFuture.allOf(closed, currentOverridesWatcher.closeAsync());
  }

  /**
   * Stops tracking the service, without waiting. The last list remains readable. At most one more
   * listener call may still be in progress.
   */
  @Override
  public void close() {
    watchersLock.lock();
    try {
      ended.complete(null);
      firstListDelivered.completeExceptionally(
          new MooringException(Reason.CLOSED, "the discovery is closed"));
      client.transport().region.removeListener(regionListener);
      watcher.close();
      Watcher currentOverridesWatcher = overridesWatcher;
      if (currentOverridesWatcher != null) {
        currentOverridesWatcher.close();
      }
    } finally {
      watchersLock.unlock();
    }
  }

  private Watcher watch(@Nullable StepExecutor retries) {
    InstanceListener watchListener = new InstanceListener(retries);
    return client.watch(Watch.prefix(watchListener.prefix).withLastKnownListing(), watchListener);
  }

  private void watchAgain(StepExecutor retries) {
    watchersLock.lock();
    try {
      if (!ended.isDone()) {
        watcher = watch(retries);
      }
    } finally {
      watchersLock.unlock();
    }
  }

  private void watchOverrides() {
    watchersLock.lock();
    try {
      if (!ended.isDone()) {
        OverrideListener watchListener = new OverrideListener();
        overridesWatcher =
            client.watch(Watch.prefix(watchListener.prefix).withLastKnownListing(), watchListener);
      }
    } finally {
      watchersLock.unlock();
    }
  }

  private void onRegionLearned() {
    regionMailbox.execute(() -> {
      updateLock.lock();
      try {
        if (instances != null) {
          update(() -> {});
        }
      } finally {
        updateLock.unlock();
      }
    });
  }

  /** Applies a change, and calls the listener if the list has changed. */
  private void update(Runnable change) {
    updateLock.lock();
    try {
      change.run();
      if (!awaitingOverrides && !ended.isDone()) {
        publish();
      }
    } finally {
      updateLock.unlock();
    }
  }

  private void publish() {
    boolean hasConsulWeights =
        entries.values().stream().anyMatch(entry -> entry.stored().isUpWithConsulWeights());
    List<ServiceInstance> upInstances =
        entries.values().stream()
            .map(entry -> entry.stored().withConsulDefault(entry.effective(), hasConsulWeights))
            .filter(instance -> instance.status() == ServiceInstance.Status.UP)
            .toList();
    List<ServiceInstance> chosen =
        Regions.choose(upInstances, region.get(), ServiceInstance::region);
    if (target.crossesNamespaces() && instances == null && upInstances.isEmpty()) {
      lookupFailure = target.notFound();
      if (firstListDelivered.complete(null)) {
        StepExecutor.warn("waiting for the first instance of " + target);
      }
    } else if (!chosen.equals(instances)) {
      instances = chosen;
      try {
        listener.accept(chosen);
      } finally {
        firstListDelivered.complete(null);
      }
    }
  }

  private Entry entry(StoredInstance stored) {
    return new Entry(stored, stored.withOverride(overrides.get(stored.instance().id())));
  }

  private final class InstanceListener implements WatchListener {
    final String prefix = NamespaceKeys.prefix(keys.serving(), target.service());
    private boolean isFirstUpdate = true;

    /** Tracks the backoff across consecutive rejected watches. */
    private @Nullable StepExecutor retries;

    InstanceListener(@Nullable StepExecutor retries) {
      this.retries = retries;
    }

    @Override
    public void onUpdate(WatchUpdate update) {
      retries = null;
      update(() -> apply(update.events()));
    }

    private void apply(List<WatchEvent> events) {
      if (isFirstUpdate) {
        isFirstUpdate = false;
        entries.clear();
      }
      for (WatchEvent event : events) {
        String id = event.key().toString().substring(prefix.length());
        entries.remove(id);
        if (event.type() == WatchEvent.Type.PUT) {
          RegistryFormat.read(keys.serving(), event.keyValue())
              .ifPresent(stored -> add(id, stored));
        }
      }
    }

    private void add(String id, StoredInstance stored) {
      entries.put(id, entry(stored));
      if (stored.foreign() != null && overridesWatcher == null) {
        awaitingOverrides = true; // a drained instance must not be listed even briefly
        watchOverrides();
      }
    }

    @Override
    public void onError(MooringException error) {
      if (error.reason() == Reason.CLOSED) {
        ended.completeExceptionally(error);
        firstListDelivered.completeExceptionally(error);
        return;
      }
      var _ = recordFailure(error);
      if (retries == null) {
        StepExecutor.warn("cannot watch " + target + "; retrying", error);
      }
      StepExecutor backoff = retries != null ? retries : new StepExecutor(client.transport());
      backoff.retry(() -> watchAgain(backoff));
    }
  }

  private final class OverrideListener implements WatchListener {
    final String prefix = NamespaceKeys.prefix(keys.overrides(), target.service());
    private boolean isFirstUpdate = true;

    @Override
    public void onUpdate(WatchUpdate update) {
      update(() -> apply(update.events()));
    }

    private void apply(List<WatchEvent> events) {
      if (isFirstUpdate) {
        isFirstUpdate = false;
        reset();
      }
      for (WatchEvent event : events) {
        String id = event.key().toString().substring(prefix.length());
        if (event.type() == WatchEvent.Type.PUT) {
          overrides.put(id, OverrideValue.parseOrNone(event.keyValue().value().toString()));
        } else {
          overrides.remove(id);
        }
        entries.computeIfPresent(id, (same, current) -> entry(current.stored()));
      }
    }

    private void reset() {
      awaitingOverrides = false;
      overrides.clear();
      entries.replaceAll((id, current) -> entry(current.stored()));
    }

    @Override
    public void onError(MooringException error) {
      if (error.reason() != Reason.CLOSED) {
        client.transport().schedule(OVERRIDES_RETRY_NS, Discovery.this::watchOverrides);
        update(() -> continueWithoutOverrides(error));
      }
    }

    private void continueWithoutOverrides(MooringException error) {
      awaitingOverrides = false;
      if (error.reason() == Reason.PERMISSION_DENIED) {
        reset(); // drop the overrides, because we would no longer notice if a drain were lifted
      }
      if (!warnedAboutOverrides) {
        warnedAboutOverrides = true;
        StepExecutor.warn(
            "drains and weights will not apply to other frameworks' instances of %s: cannot read %s"
                .formatted(target.service(), prefix),
            error);
      }
    }
  }
}

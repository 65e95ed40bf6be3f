package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.NamespaceKeys;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The instances of one service that are up, kept current by a watch. While the cluster is away, or
 * refuses the watch, it keeps the last known instances and goes on trying.
 */
public final class Discovery implements AutoCloseable {

  private final MooringClient client;
  private final String name;
  private final Consumer<List<ServiceInstance>> listener;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** Guards the replacement of the watcher. */
  private final Lock lock = new ReentrantLock();

  private volatile Watcher watcher;

  /** Null before the first list. */
  private volatile @Nullable List<ServiceInstance> instances;

  Discovery(MooringClient client, String name, Consumer<List<ServiceInstance>> listener) {
    this.client = client;
    this.name = name;
    this.listener = listener;
    lock.lock();
    try {
      watcher = watch(null);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the instances, sorted by id; none before {@link #ready}. The list is immutable, and the
   * same object until something changes. The call is cheap enough for each request.
   */
  public List<ServiceInstance> instances() {
    List<ServiceInstance> known = instances;
    return known == null ? List.of() : known;
  }

  /**
   * Returns a future for {@link #instances}, as soon as there has been a first list. Until then it
   * fails with {@code UNAVAILABLE} after the client's timeout, or with the cluster's refusal. The
   * discovery keeps trying, and this method may be called again.
   */
  public CompletableFuture<List<ServiceInstance>> ready() {
    return instances != null
        ? CompletableFuture.completedFuture(instances())
        : watcher.ready().thenApply(listed -> instances());
  }

  /**
   * Returns a future that completes when the discovery is closed, and fails with {@code CLOSED}
   * when the client is. Nothing else ends a discovery.
   */
  public CompletableFuture<Void> ended() {
    return client.transport().publish(ended);
  }

  /**
   * Stops following the service. The future completes when the last call of the listener has
   * returned, so the listener must not wait for it. It never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    close();
    return watcher.closeAsync();
  }

  /**
   * Stops following the service, without waiting. The last list stays readable. At most one more
   * call of the listener may be under way.
   */
  @Override
  public void close() {
    lock.lock();
    try {
      ended.complete(null);
      watcher.close();
    } finally {
      lock.unlock();
    }
  }

  private Watcher watch(@Nullable Steps retries) {
    String prefix = NamespaceKeys.prefix(client.namespace().serving(), name);
    return client.watch(Watch.prefix(prefix).withListing(), new Follower(retries));
  }

  private void watchAgain(Steps retries) {
    lock.lock();
    try {
      if (!ended.isDone()) {
        watcher = watch(retries);
      }
    } finally {
      lock.unlock();
    }
  }

  private final class Follower implements WatchListener {
    private final Map<String, ServiceInstance> byKey = new TreeMap<>();

    /** Paces the attempts while one watch after the other is refused. */
    private @Nullable Steps retries;

    Follower(@Nullable Steps retries) {
      this.retries = retries;
    }

    @Override
    public void onUpdate(WatchUpdate update) {
      retries = null;
      for (WatchEvent event : update.events()) {
        String key = event.key().toString();
        byKey.remove(key);
        if (event.type() == WatchEvent.Type.PUT) {
          RegistryFormat.read(client.namespace().serving(), event.keyValue())
              .ifPresent(instance -> byKey.put(key, instance));
        }
      }
      List<ServiceInstance> now = List.copyOf(byKey.values());
      if (!now.equals(instances)) {
        instances = now;
        listener.accept(now);
      }
    }

    @Override
    public void onError(MooringException error) {
      if (error.reason() == Reason.CLOSED) {
        ended.completeExceptionally(error);
        return;
      }
      if (retries == null) {
        Steps.warn("cannot watch service " + name + "; retrying", error);
      }
      Steps pace = retries != null ? retries : new Steps(client.transport());
      pace.retry(() -> watchAgain(pace));
    }
  }
}

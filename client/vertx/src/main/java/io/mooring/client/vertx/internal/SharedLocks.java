package io.mooring.client.vertx.internal;

import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.Session;
import io.vertx.core.VertxException;
import io.vertx.core.shareddata.Lock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/** Vert.x's locks as the client's, on the session of the node. Thread-safe. */
public final class SharedLocks {
  private static final CompletableFuture<Void> RELEASED = CompletableFuture.completedFuture(null);

  /** A handover takes round trips, so a shorter wait could miss a lock that was just released. */
  private static final long MIN_WAIT_MS = 500;

  private final MooringClient client;
  private final Keys keys;

  /** Vert.x's release cannot be awaited, so this node's next request for the lock awaits it. */
  private final ConcurrentMap<String, CompletableFuture<Void>> releases = new ConcurrentHashMap<>();

  public SharedLocks(MooringClient client, Keys keys) {
    this.client = client;
    this.keys = keys;
  }

  public CompletableFuture<Lock> acquire(Session session, String name, long timeoutMs) {
    Duration wait = Duration.ofMillis(timeoutMs == 0 ? 0 : Math.max(timeoutMs, MIN_WAIT_MS));
    return releases
        .getOrDefault(name, RELEASED)
        .thenCompose(released -> client.lock(keys.lock(name)).withSession(session).tryAcquire(wait))
        .thenApply(
            granted -> {
              Hold hold =
                  granted.orElseThrow(
                      () -> new VertxException("Timed out waiting to get lock " + name, true));
              return () -> release(name, hold);
            });
  }

  private void release(String name, Hold hold) {
    CompletableFuture<Void> release = hold.closeAsync();
    releases.put(name, release);
    var unused = release.thenRun(() -> releases.remove(name, release));
  }
}

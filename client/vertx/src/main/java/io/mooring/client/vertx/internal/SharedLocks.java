package io.mooring.client.vertx.internal;

import static io.mooring.client.vertx.internal.SerialExecutor.LOG;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.Session;
import io.vertx.core.VertxException;
import io.vertx.core.shareddata.Lock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements Vert.x's locks with the client's locks, on a session that the first request opens. A
 * node's requests and releases for a given lock reach the store one at a time and in order.
 * Confined to the cluster manager's {@link SerialExecutor}.
 */
public final class SharedLocks {
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  /**
   * A handover takes several round trips, so a shorter wait could miss a lock that was just
   * released.
   */
  private static final long MIN_WAIT_MS = 500;

  private final MooringClient client;
  private final ClusterKeys keys;
  private final Duration ttl;
  private final SerialExecutor executor;

  /**
   * For each lock name, a future that completes once all requests so far have been granted or have
   * failed.
   */
  private final Map<String, CompletableFuture<?>> requests = new HashMap<>();

  /**
   * Pending releases by lock name. Vert.x callers cannot await a release, so this node's next
   * request for the lock waits for the release instead.
   */
  private final Map<String, CompletableFuture<?>> releases = new HashMap<>();

  private @Nullable CompletableFuture<Session> session;
  private boolean closed;

  public SharedLocks(
      MooringClient client, ClusterKeys keys, Duration ttl, SerialExecutor executor) {
    this.client = client;
    this.keys = keys;
    this.ttl = ttl;
    this.executor = executor;
  }

  public CompletableFuture<Lock> acquire(String name, long timeoutMs) {
    long startNs = System.nanoTime();
    long waitMs = Math.max(timeoutMs, MIN_WAIT_MS);
    CompletableFuture<?> earlier = requests.getOrDefault(name, DONE);
    CompletableFuture<Optional<Hold>> request =
        earlier
            .thenApply(done -> true)
            .completeOnTimeout(false, waitMs, MILLISECONDS)
            .thenComposeAsync(
                inTime -> {
                  long remainingMs = waitMs - NANOSECONDS.toMillis(System.nanoTime() - startNs);
                  return inTime
                      ? requestLock(name, timeoutMs == 0 ? 0 : Math.max(remainingMs, MIN_WAIT_MS))
                      : CompletableFuture.completedFuture(Optional.empty());
                },
                executor);
    track(requests, name, CompletableFuture.allOf(earlier, request).exceptionally(failed -> null));
    return request.thenApply(granted -> {
      Hold hold =
          granted.orElseThrow(
              () -> new VertxException("Timed out waiting to get lock " + name, true));
      return () -> executor.execute(() -> track(releases, name, hold.closeAsync()));
    });
  }

  /** Releases all locks by closing the session. The next request opens a new one. Never fails. */
  CompletableFuture<Void> releaseAll() {
    CompletableFuture<Session> last = session;
    session = null;
    return last == null ? DONE : last.thenCompose(Session::closeAsync).exceptionally(none -> null);
  }

  /** Releases all locks and rejects further requests. Never fails. */
  CompletableFuture<Void> close() {
    closed = true;
    return releaseAll();
  }

  private CompletableFuture<Optional<Hold>> requestLock(String name, long waitMs) {
    return releases
        .getOrDefault(name, DONE)
        .thenComposeAsync(released -> session(), executor)
        .thenCompose(open ->
            client.lock(keys.lock(name)).withSession(open).tryAcquire(Duration.ofMillis(waitMs)));
  }

  private CompletableFuture<Session> session() {
    if (closed) {
      return CompletableFuture.failedFuture(NodeKeyWriter.nodeLeftError());
    }
    if (session == null
        || session.isCompletedExceptionally()
        || (session.isDone() && session.join().state().isFinal())) {
      session = client.openSession(ttl);
      var _ = session.thenCompose(Session::ended).thenAccept(SharedLocks::warnIfLost);
    }
    return session;
  }

  private static void warnIfLost(Session.State last) {
    if (last == Session.State.LOST) {
      LOG.log(Level.WARNING, "this node lost its locks because their session expired");
    }
  }

  private void track(
      Map<String, CompletableFuture<?>> pendingByName, String name, CompletableFuture<?> call) {
    pendingByName.put(name, call);
    var _ = call.thenRunAsync(() -> pendingByName.remove(name, call), executor);
  }
}

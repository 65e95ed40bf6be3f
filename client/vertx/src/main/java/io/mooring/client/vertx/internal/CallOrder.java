package io.mooring.client.vertx.internal;

import io.mooring.client.Bytes;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a node's map and counter calls in the order in which they were made. Thread-safe.
 *
 * <p>Each call has a scope: one key, or the prefix of a whole map. A call starts once all earlier
 * calls with an overlapping scope have completed, so calls on different keys run concurrently.
 */
final class CallOrder {
  /** How long after being queued a call may still start or retry. This also bounds any backlog. */
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  /** A call, which must run {@code checkDeadline} before each retry. */
  interface Call<R extends @Nullable Object> {
    CompletableFuture<R> begin(Runnable checkDeadline);
  }

  private static final class QueuedCall {
    final CompletableFuture<Void> completed = new CompletableFuture<>();

    /** The result, if the call is a single-key read. */
    @Nullable CompletableFuture<Optional<KeyValue>> readResult;

    volatile boolean begun;
  }

  private final SerialExecutor serialExecutor;

  /**
   * The latest call in each scope. If a key and its map both have an entry, the key's is the later
   * one.
   */
  private final NavigableMap<Bytes, QueuedCall> latestByScope = new TreeMap<>();

  CallOrder(SerialExecutor serialExecutor) {
    this.serialExecutor = serialExecutor;
  }

  /**
   * Runs a call on one key. {@code objectScope} is the map's prefix or, for a counter, the key
   * itself.
   */
  synchronized <R extends @Nullable Object> CompletableFuture<R> runOnKey(
      Bytes objectScope, Bytes key, Call<R> call) {
    QueuedCall before = latestByScope.getOrDefault(key, latestByScope.get(objectScope));
    return enqueue(key, before == null ? List.of() : List.of(before), call);
  }

  /** Reads a key. Consecutive queued reads share one request, so they do not build up a backlog. */
  synchronized CompletableFuture<Optional<KeyValue>> read(
      Bytes objectScope, Bytes key, Supplier<CompletableFuture<Optional<KeyValue>>> request) {
    QueuedCall queued = latestByScope.get(key);
    if (queued != null && queued.readResult != null && !queued.begun) {
      return queued.readResult;
    }
    CompletableFuture<Optional<KeyValue>> read = runOnKey(objectScope, key, check -> request.get());
    queued = latestByScope.get(key);
    if (queued != null) {
      queued.readResult = read;
    }
    return read;
  }

  /** Runs a call on all keys under a prefix. */
  synchronized <R extends @Nullable Object> CompletableFuture<R> runOnPrefix(
      Bytes prefix, Call<R> call) {
    List<QueuedCall> before = new ArrayList<>();
    for (Iterator<Map.Entry<Bytes, QueuedCall>> all =
            latestByScope.tailMap(prefix).entrySet().iterator();
        all.hasNext(); ) {
      Map.Entry<Bytes, QueuedCall> scope = all.next();
      if (!scope.getKey().startsWith(prefix)) {
        break;
      }
      before.add(scope.getValue());
      all.remove();
    }
    return enqueue(prefix, before, call);
  }

  private <R extends @Nullable Object> CompletableFuture<R> enqueue(
      Bytes scope, List<QueuedCall> before, Call<R> call) {
    long deadlineNs = System.nanoTime() + CALL_TIMEOUT.toNanos();
    QueuedCall queued = new QueuedCall();
    latestByScope.put(scope, queued);
    CompletableFuture<?>[] earlier =
        before.stream().map(each -> each.completed).toArray(CompletableFuture<?>[]::new);
    // After waiting, continue on the serial executor. Otherwise a long queue of immediate failures
    // would overflow the stack.
    Executor executor = before.isEmpty() ? Runnable::run : serialExecutor;
    return CompletableFuture.allOf(earlier)
        .thenComposeAsync(
            ready -> {
              queued.begun = true;
              throwIfExpired(deadlineNs);
              return call.begin(() -> throwIfExpired(deadlineNs));
            },
            executor)
        .whenComplete((result, failure) -> complete(scope, queued));
  }

  private synchronized void complete(Bytes scope, QueuedCall queued) {
    latestByScope.remove(scope, queued);
    queued.completed.complete(null);
  }

  private static void throwIfExpired(long deadlineNs) {
    if (System.nanoTime() - deadlineNs > 0) {
      throw new MooringException(
          MooringException.Reason.UNAVAILABLE,
          "timed out after "
              + CALL_TIMEOUT.toSeconds()
              + " s waiting for earlier calls on the same key");
    }
  }
}

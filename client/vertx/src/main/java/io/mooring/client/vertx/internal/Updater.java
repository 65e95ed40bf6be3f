package io.mooring.client.vertx.internal;

import io.mooring.client.Bytes;
import io.mooring.client.Compare;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Op;
import io.mooring.client.Txn;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Atomic changes of single keys, each made exactly once. This node's changes of one key run in the
 * order of their calls, so that only other nodes can force another attempt. Thread-safe.
 */
public final class Updater {
  /** After this time a change begins no further attempt, which also drains a backlog. */
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  /** What to write, if anything, and what to tell the caller then. */
  record Change<R extends @Nullable Object>(@Nullable Op<?> write, R result) {
    static Change<Boolean> onlyIf(boolean condition, Op<?> write) {
      return new Change<>(condition ? write : null, condition);
    }
  }

  private final MooringClient client;
  private final Loop turns;
  private final ConcurrentMap<Bytes, CompletableFuture<?>> tails = new ConcurrentHashMap<>();

  public Updater(MooringClient client, Loop turns) {
    this.client = client;
    this.turns = turns;
  }

  CompletableFuture<Optional<KeyValue>> read(Bytes key) {
    return client.execute(Get.of(KeyRange.key(key))).thenApply(read -> read.first());
  }

  /** Writes whatever the key holds, once {@code write} is known. */
  CompletableFuture<Void> write(Bytes key, CompletableFuture<? extends Op<?>> write) {
    long deadlineNs = System.nanoTime() + DEADLINE.toNanos();
    return inTurn(
        key,
        () -> {
          check(deadlineNs);
          return write.thenCompose(op -> client.executeOnce(op).thenAccept(done -> {}));
        });
  }

  /** Once {@code rule} is known, applies it to the key until no other write comes between. */
  <R extends @Nullable Object> CompletableFuture<R> update(
      Bytes key, CompletableFuture<Function<Optional<KeyValue>, Change<R>>> rule) {
    long deadlineNs = System.nanoTime() + DEADLINE.toNanos();
    return inTurn(
        key,
        () -> {
          check(deadlineNs);
          return rule.thenCompose(
              known -> read(key).thenCompose(seen -> attempt(key, seen, known, deadlineNs)));
        });
  }

  private <R extends @Nullable Object> CompletableFuture<R> attempt(
      Bytes key,
      Optional<KeyValue> seen,
      Function<Optional<KeyValue>, Change<R>> rule,
      long deadlineNs) {
    Change<R> change = rule.apply(seen);
    Op<?> write = change.write();
    if (write == null) {
      return CompletableFuture.completedFuture(change.result());
    }
    check(deadlineNs);
    Get current = Get.of(KeyRange.key(key));
    long revision = seen.map(KeyValue::modRevision).orElse(0L);
    Compare unchanged = Compare.modRevision(KeyRange.key(key)).isEqualTo(revision);
    return client
        .executeOnce(Txn.when(unchanged).then(write).otherwise(current))
        .thenCompose(
            done ->
                done.succeeded()
                    ? CompletableFuture.completedFuture(change.result())
                    : attempt(key, done.result(current).first(), rule, deadlineNs));
  }

  private static void check(long deadlineNs) {
    if (System.nanoTime() - deadlineNs > 0) {
      throw new MooringException(
          MooringException.Reason.UNAVAILABLE,
          "other changes of the key have kept this one waiting for " + DEADLINE.toSeconds() + " s");
    }
  }

  private <R extends @Nullable Object> CompletableFuture<R> inTurn(
      Bytes key, Supplier<CompletableFuture<R>> task) {
    CompletableFuture<Void> finished = new CompletableFuture<>();
    CompletableFuture<?> before = tails.put(key, finished);
    // Asynchronous after a wait, or a long queue of immediate failures would overflow the stack.
    CompletableFuture<R> result =
        before == null
            ? CompletableFuture.completedFuture(key).thenCompose(unused -> task.get())
            : before.thenComposeAsync(unused -> task.get(), turns);
    return result.whenComplete(
        (value, failure) -> {
          tails.remove(key, finished);
          finished.complete(null);
        });
  }
}

package io.mooring.client.vertx.internal;

import io.mooring.client.Bytes;
import io.mooring.client.Compare;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and atomically updates the keys of maps and counters. Each change is applied exactly once.
 * Calls are ordered by {@link CallOrder}, so only other nodes can cause a conflict and a retry.
 * Thread-safe.
 *
 * <p>The {@code objectScope} parameter is a map's prefix or a counter's key.
 */
public final class SharedDataUpdater {
  /** The write to perform, if any, and the result to return to the caller. */
  record Change<R extends @Nullable Object>(@Nullable Op<?> write, R result) {
    static Change<Boolean> onlyIf(boolean condition, Op<?> write) {
      return new Change<>(condition ? write : null, condition);
    }
  }

  /** Supplies a put when the queued call starts, and again if the put's lease no longer exists. */
  interface PutSource {
    <R extends @Nullable Object> CompletableFuture<R> use(
        Function<Put, CompletableFuture<R>> action);
  }

  private final MooringClient client;
  private final CallOrder order;

  public SharedDataUpdater(MooringClient client, SerialExecutor executor) {
    this.client = client;
    order = new CallOrder(executor);
  }

  CompletableFuture<Optional<KeyValue>> read(Bytes objectScope, Bytes key) {
    return order.read(objectScope, key, () -> readNow(key));
  }

  /**
   * Runs a call that covers all keys of a map, after the earlier calls on that map have completed.
   */
  CompletableFuture<Void> runOnPrefix(Bytes prefix, Supplier<CompletableFuture<Void>> call) {
    return order.runOnPrefix(prefix, deadlineCheck -> call.get());
  }

  /** Writes the key unconditionally. */
  CompletableFuture<Void> write(Bytes objectScope, Bytes key, PutSource write) {
    return order.runOnKey(
        objectScope,
        key,
        deadlineCheck -> write.use(op -> client.executeOnce(op).thenAccept(done -> {})));
  }

  /**
   * Applies a rule with compare-and-swap, retrying on conflict. The rule receives the key's current
   * value and the supplied put.
   */
  <R extends @Nullable Object> CompletableFuture<R> update(
      Bytes objectScope,
      Bytes key,
      PutSource put,
      BiFunction<Optional<KeyValue>, Put, Change<R>> rule) {
    return order.runOnKey(
        objectScope,
        key,
        deadlineCheck ->
            put.use(suppliedPut ->
                readNow(key)
                    .thenCompose(first ->
                        attempt(
                            key, first, seen -> rule.apply(seen, suppliedPut), deadlineCheck))));
  }

  /** Applies a rule to the key's current value with compare-and-swap, retrying on conflict. */
  <R extends @Nullable Object> CompletableFuture<R> update(
      Bytes objectScope, Bytes key, Function<Optional<KeyValue>, Change<R>> rule) {
    return order.runOnKey(
        objectScope,
        key,
        deadlineCheck -> readNow(key).thenCompose(seen -> attempt(key, seen, rule, deadlineCheck)));
  }

  private CompletableFuture<Optional<KeyValue>> readNow(Bytes key) {
    return client.execute(Get.of(KeyRange.key(key))).thenApply(read -> read.first());
  }

  private <R extends @Nullable Object> CompletableFuture<R> attempt(
      Bytes key,
      Optional<KeyValue> seen,
      Function<Optional<KeyValue>, Change<R>> rule,
      Runnable checkDeadline) {
    Change<R> change = rule.apply(seen);
    Op<?> write = change.write();
    if (write == null) {
      return CompletableFuture.completedFuture(change.result());
    }
    checkDeadline.run();
    Get current = Get.of(KeyRange.key(key));
    long revision = seen.map(KeyValue::modRevision).orElse(0L);
    Compare unchanged = Compare.modRevision(KeyRange.key(key)).isEqualTo(revision);
    return client
        .executeOnce(Txn.when(unchanged).then(write).otherwise(current))
        .thenCompose(done ->
            done.succeeded()
                ? CompletableFuture.completedFuture(change.result())
                : attempt(key, done.result(current).first(), rule, checkDeadline));
  }
}

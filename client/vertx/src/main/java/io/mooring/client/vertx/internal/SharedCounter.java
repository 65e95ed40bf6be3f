package io.mooring.client.vertx.internal;

import io.mooring.client.Bytes;
import io.mooring.client.KeyValue;
import io.mooring.client.Put;
import io.mooring.client.vertx.internal.SharedDataUpdater.Change;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Counter;
import java.util.Optional;
import java.util.function.LongFunction;

/** A counter stored as a decimal number in one key. An absent key counts as 0. */
public final class SharedCounter implements Counter {
  private final Vertx vertx;
  private final SharedDataUpdater updater;
  private final Bytes key;

  public SharedCounter(Vertx vertx, SharedDataUpdater updater, String key) {
    this.vertx = vertx;
    this.updater = updater;
    this.key = Bytes.of(key);
  }

  @Override
  public Future<Long> get() {
    return VertxFutures.onContext(vertx, () -> updater.read(key, key).thenApply(this::parseValue));
  }

  @Override
  public Future<Long> incrementAndGet() {
    return addAndGet(1);
  }

  @Override
  public Future<Long> getAndIncrement() {
    return getAndAdd(1);
  }

  @Override
  public Future<Long> decrementAndGet() {
    return addAndGet(-1);
  }

  @Override
  public Future<Long> addAndGet(long delta) {
    return update(old -> new Change<>(putOf(old + delta), old + delta));
  }

  @Override
  public Future<Long> getAndAdd(long delta) {
    return update(old -> new Change<>(putOf(old + delta), old));
  }

  @Override
  public Future<Boolean> compareAndSet(long expected, long value) {
    return update(old -> Change.onlyIf(old == expected, putOf(value)));
  }

  private <R> Future<R> update(LongFunction<Change<R>> rule) {
    return VertxFutures.onContext(
        vertx, () -> updater.update(key, key, seen -> rule.apply(parseValue(seen))));
  }

  private Put putOf(long value) {
    return Put.of(key, Bytes.of(Long.toString(value)));
  }

  private long parseValue(Optional<KeyValue> stored) {
    try {
      return stored.isEmpty() ? 0 : Long.parseLong(stored.get().value().toString());
    } catch (NumberFormatException e) {
      throw new IllegalStateException("counter " + key + " does not contain a number");
    }
  }
}

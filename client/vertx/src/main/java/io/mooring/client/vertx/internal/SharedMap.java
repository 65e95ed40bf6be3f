package io.mooring.client.vertx.internal;

import io.mooring.client.Bytes;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.vertx.internal.SharedDataUpdater.Change;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A map that stores each entry as one key. Vert.x specifies TTLs in milliseconds but leases use
 * whole seconds, so each value starts with its deadline as 8 bytes of epoch milliseconds.
 * Thread-safe.
 */
public final class SharedMap<K, V> {
  static final long FOREVER = Long.MAX_VALUE;

  private final MooringClient client;
  private final SharedDataUpdater updater;
  private final ExpiryLeases leases;
  private final Serializer serializer;
  private final Bytes prefix;

  public SharedMap(
      MooringClient client,
      SharedDataUpdater updater,
      ExpiryLeases leases,
      Serializer serializer,
      String prefix) {
    this.client = client;
    this.updater = updater;
    this.leases = leases;
    this.serializer = serializer;
    this.prefix = Bytes.of(prefix);
  }

  CompletableFuture<@Nullable V> get(Object key) {
    return updater.read(prefix, storedKey(key)).thenApply(this::liveValue);
  }

  CompletableFuture<Void> put(K key, V value, long ttlMs) {
    Bytes stored = storedKey(key);
    return updater.write(prefix, stored, putOf(stored, value, ttlMs));
  }

  /**
   * Performs a conditional put. {@code rule} receives the current value and the put for the new
   * one, and decides what to write.
   */
  <R extends @Nullable Object> CompletableFuture<R> putIf(
      K key, V value, long ttlMs, BiFunction<@Nullable V, Put, Change<R>> rule) {
    Bytes stored = storedKey(key);
    return updater.update(
        prefix,
        stored,
        putOf(stored, value, ttlMs),
        (seen, put) -> rule.apply(liveValue(seen), put));
  }

  /**
   * Performs a conditional delete. {@code rule} receives the current value and the delete for the
   * entry, and decides what to write.
   */
  <R extends @Nullable Object> CompletableFuture<R> removeIf(
      Object key, BiFunction<@Nullable V, Delete, Change<R>> rule) {
    Bytes stored = storedKey(key);
    Delete delete = Delete.of(KeyRange.key(stored));
    return updater.update(prefix, stored, seen -> rule.apply(liveValue(seen), delete));
  }

  CompletableFuture<@Nullable V> remove(Object key) {
    return removeIf(key, (old, delete) -> new Change<>(old == null ? null : delete, old));
  }

  CompletableFuture<Void> clear() {
    return updater.runOnPrefix(
        prefix,
        () -> client.executeOnce(Delete.of(KeyRange.prefix(prefix))).thenAccept(done -> {}));
  }

  /** Visits the unexpired entries one at a time, as of a single revision. */
  CompletableFuture<Void> scan(Consumer<KeyValue> visitor) {
    return updater.runOnPrefix(prefix, () -> scanNow(visitor));
  }

  private CompletableFuture<Void> scanNow(Consumer<KeyValue> visitor) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    client
        .scan(Get.of(KeyRange.prefix(prefix)))
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription subscription) {
                var _ = done.whenComplete((end, failure) -> subscription.cancel());
                subscription.request(Long.MAX_VALUE);
              }

              @Override
              public void onNext(KeyValue entry) {
                try {
                  if (isLive(entry)) {
                    visitor.accept(entry);
                  }
                } catch (RuntimeException e) {
                  done.completeExceptionally(e);
                }
              }

              @Override
              public void onError(Throwable failure) {
                done.completeExceptionally(failure);
              }

              @Override
              public void onComplete() {
                done.complete(null);
              }
            });
    return done;
  }

  @SuppressWarnings("unchecked")
  K keyOf(KeyValue entry) {
    return (K) serializer.decode(entry.key().toArray(), prefix.size());
  }

  @SuppressWarnings("unchecked")
  V valueOf(KeyValue entry) {
    return (V) serializer.decode(entry.value().toArray(), Long.BYTES);
  }

  /**
   * Compares with {@code equals}, and falls back to the serialized form for arrays and classes that
   * do not override it.
   */
  boolean isSame(@Nullable V current, V expected) {
    return current != null
        && (Objects.deepEquals(current, expected)
            || serializer.encode(current).equals(serializer.encode(expected)));
  }

  private SharedDataUpdater.PutSource putOf(Bytes key, V value, long ttlMs) {
    if (ttlMs < 1) {
      throw new IllegalArgumentException("a TTL must be at least 1 ms: " + ttlMs);
    }
    long nowMs = System.currentTimeMillis();
    long deadlineMs = ttlMs > FOREVER - nowMs ? FOREVER : nowMs + ttlMs;
    Buffer stored = Buffer.buffer().appendLong(deadlineMs).appendBuffer(serializer.encode(value));
    Put put = Put.of(key, Bytes.of(stored.getBytes()));
    Supplier<CompletableFuture<Put>> leased =
        () -> leases.leaseFor(ttlMs).thenApply(id -> id == 0 ? put : put.withLease(id));
    return new SharedDataUpdater.PutSource() {
      @Override
      public <R extends @Nullable Object> CompletableFuture<R> use(
          Function<Put, CompletableFuture<R>> action) {
        return leased
            .get()
            .thenCompose(action)
            .exceptionallyCompose(failure -> {
              if (!VertxFutures.isReason(VertxFutures.cause(failure), Reason.NOT_FOUND)) {
                return CompletableFuture.failedFuture(failure);
              }
              leases.clear();
              return leased.get().thenCompose(action);
            });
      }
    };
  }

  private Bytes storedKey(Object key) {
    return prefix.concat(Bytes.of(serializer.encode(key).getBytes()));
  }

  private @Nullable V liveValue(Optional<KeyValue> stored) {
    return stored.filter(SharedMap::isLive).map(this::valueOf).orElse(null);
  }

  private static boolean isLive(KeyValue entry) {
    // A value that is too short to contain a deadline goes to the serializer, which reports the
    // problem.
    return entry.value().size() < Long.BYTES
        || ByteBuffer.wrap(entry.value().toArray()).getLong() > System.currentTimeMillis();
  }
}

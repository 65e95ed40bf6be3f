package io.mooring.dialect;

import io.mooring.base.BoundedCache;
import io.mooring.registry.web.HttpMemory;
import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Caches the latest encoding of each part of a list, so that a change requires re-encoding only the
 * affected service. An entry is used only for the version that it was built from, so it is never
 * stale.
 *
 * <p>Entries live in the cache of the member's {@link HttpMemory}, and their keys and versions
 * count toward their size. Keys and versions must be strings, numbers, or records and lists of
 * those, because they are compared with {@code equals} and their size is estimated from {@code
 * toString}. Thread-safe.
 */
public final class EncodingCache<V> {

  /**
   * Estimated heap per character of {@code toString}. A string takes up to two bytes per character,
   * and a boxed number about four per digit.
   */
  private static final int BYTES_PER_CHAR = 4;

  private record Key(EncodingCache<?> owner, Object key) {}

  private record Entry<V>(Object version, CompletableFuture<V> value) {
    boolean isValidFor(Object requestedVersion) {
      return version.equals(requestedVersion) && !value.isCompletedExceptionally();
    }
  }

  private final BoundedCache cache;
  private final ToLongFunction<V> sizeBytes;

  /**
   * Creates an empty cache.
   *
   * @param sizeBytes returns the heap size of an encoding
   */
  public EncodingCache(HttpMemory budget, ToLongFunction<V> sizeBytes) {
    this.cache = budget.cache();
    this.sizeBytes = sizeBytes;
  }

  /**
   * Returns the cached encoding, or computes it on the calling thread, which must not be an event
   * loop.
   */
  public V get(Object key, Object version, Supplier<V> encode) {
    CompletableFuture<V> cached = find(key, version);
    if (cached != null && cached.isDone()) {
      return cached.join();
    }
    V encoded = encode.get();
    Entry<V> entry = new Entry<>(version, CompletableFuture.completedFuture(encoded));
    cache.put(new Key(this, key), entry, sizeOf(key, version) + sizeBytes.applyAsLong(encoded));
    return encoded;
  }

  /**
   * Returns the encoding on an event loop. On a miss, it is computed once on a reader thread and
   * shared by all concurrent callers.
   */
  @SuppressWarnings({
    "unchecked",
    "ReferenceEquality"
  }) // see find; entries are compared by identity
  public Future<V> get(DialectLoop loop, Object key, Object version, Supplier<V> encode) {
    CompletableFuture<V> value = find(key, version);
    if (value == null) {
      // After a change, all loops miss at the same time, but only one of them should encode.
      Key cacheKey = new Key(this, key);
      Entry<V> newEntry = new Entry<>(version, new CompletableFuture<>());
      long keyBytes = sizeOf(key, version);
      Entry<V> entry =
          (Entry<V>)
              cache.putUnless(
                  old -> ((Entry<?>) old).isValidFor(version), cacheKey, newEntry, keyBytes);
      if (entry == newEntry) {
        return loop.offLoop(encode)
            .onFailure(newEntry.value::completeExceptionally)
            .onSuccess(encoded -> {
              newEntry.value.complete(encoded);
              cache.resize(cacheKey, newEntry, keyBytes + sizeBytes.applyAsLong(encoded));
            });
      }
      value = entry.value;
    }
    return value.isDone() && !value.isCompletedExceptionally()
        ? Future.succeededFuture(value.join())
        : loop.onLoop(value);
  }

  @SuppressWarnings("unchecked") // only this instance stores entries under keys that it owns
  private @Nullable CompletableFuture<V> find(Object key, Object version) {
    Entry<V> entry = (Entry<V>) cache.get(new Key(this, key));
    return entry != null && entry.isValidFor(version) ? entry.value : null;
  }

  private static long sizeOf(Object key, Object version) {
    return (long) BYTES_PER_CHAR * (key.toString().length() + version.toString().length());
  }
}

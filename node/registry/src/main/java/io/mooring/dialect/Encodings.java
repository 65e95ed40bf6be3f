package io.mooring.dialect;

import io.mooring.base.BoundedCache;
import io.mooring.registry.web.HttpMemory;
import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest encoding of each part of a list, so that a change costs only the encoding of its
 * service. An entry is used only for the version that it was made from, so it delays nothing.
 *
 * <p>Entries live in the cache of the member's {@link HttpMemory}, and count with their keys and
 * versions. These are texts, numbers, or records and lists of them: they are compared with {@code
 * equals}, and their size is estimated from {@code toString}. Any thread.
 */
public final class Encodings<V> {

  /** A character of a text takes up to two bytes, and a boxed number about four for each digit. */
  private static final int BYTES_PER_CHAR = 4;

  private record Key(Encodings<?> owner, Object key) {}

  private record Entry<V>(Object version, CompletableFuture<V> value) {
    boolean serves(Object wanted) {
      return version.equals(wanted) && !value.isCompletedExceptionally();
    }
  }

  private final BoundedCache cache;
  private final ToLongFunction<V> sizeBytes;

  /**
   * Creates an empty table.
   *
   * @param sizeBytes returns the heap that an encoding holds
   */
  public Encodings(HttpMemory budget, ToLongFunction<V> sizeBytes) {
    this.cache = budget.cache();
    this.sizeBytes = sizeBytes;
  }

  /** Returns an encoding, and makes it on this thread if need be. Not for an event loop. */
  public V get(Object key, Object version, Supplier<V> encode) {
    CompletableFuture<V> cached = find(key, version);
    if (cached != null && cached.isDone()) {
      return cached.join();
    }
    V made = encode.get();
    Entry<V> entry = new Entry<>(version, CompletableFuture.completedFuture(made));
    cache.put(new Key(this, key), entry, sizeOf(key, version) + sizeBytes.applyAsLong(made));
    return made;
  }

  /** Returns an encoding on a loop. It is made elsewhere, once for all who ask meanwhile. */
  @SuppressWarnings({"unchecked", "ReferenceEquality"}) // see find; entries are equal by identity
  public Future<V> get(DialectLoop loop, Object key, Object version, Supplier<V> encode) {
    CompletableFuture<V> value = find(key, version);
    if (value == null) {
      // After a change all loops miss at the same moment, and only one of them may encode.
      Key owned = new Key(this, key);
      Entry<V> own = new Entry<>(version, new CompletableFuture<>());
      long keyBytes = sizeOf(key, version);
      Entry<V> entry =
          (Entry<V>) cache.putUnless(old -> ((Entry<?>) old).serves(version), owned, own, keyBytes);
      if (entry == own) {
        return loop.offLoop(encode)
            .onFailure(own.value::completeExceptionally)
            .onSuccess(
                made -> {
                  own.value.complete(made);
                  cache.resize(owned, own, keyBytes + sizeBytes.applyAsLong(made));
                });
      }
      value = entry.value;
    }
    return value.isDone() && !value.isCompletedExceptionally()
        ? Future.succeededFuture(value.join())
        : loop.onLoop(value);
  }

  @SuppressWarnings("unchecked") // only this object puts entries under keys that name it
  private @Nullable CompletableFuture<V> find(Object key, Object version) {
    Entry<V> entry = (Entry<V>) cache.get(new Key(this, key));
    return entry != null && entry.serves(version) ? entry.value : null;
  }

  private static long sizeOf(Object key, Object version) {
    return (long) BYTES_PER_CHAR * (key.toString().length() + version.toString().length());
  }
}

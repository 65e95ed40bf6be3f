package io.mooring.dialect;

import io.mooring.base.BoundedCache;
import io.mooring.registry.web.MemoryBudget;
import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest encoding of each part of a list, so that a change costs only the encoding of its
 * service. An entry is used only for the version that it was made from, so it delays nothing.
 *
 * <p>Entries live in the cache of the member's {@link MemoryBudget}, and count with their keys and
 * versions. These are texts, numbers, or records and lists of them: they are compared with {@code
 * equals}, and their size is estimated from {@code toString}. Any thread.
 */
public final class Encodings<V> {

  /** A character of a text takes up to two bytes, and a boxed number about four for each digit. */
  private static final int BYTES_PER_CHAR = 4;

  private record Key(Encodings<?> owner, Object key) {}

  private record Entry<V>(Object version, CompletableFuture<V> value) {}

  private final BoundedCache cache;
  private final ToLongFunction<V> sizeBytes;

  /**
   * Creates an empty table.
   *
   * @param sizeBytes returns the heap that an encoding holds
   */
  public Encodings(MemoryBudget budget, ToLongFunction<V> sizeBytes) {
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
    put(key, version, CompletableFuture.completedFuture(made));
    return made;
  }

  /** Returns an encoding on a loop. It is made elsewhere, once for all who ask meanwhile. */
  public Future<V> get(DialectLoop loop, Object key, Object version, Supplier<V> encode) {
    CompletableFuture<V> cached = find(key, version);
    if (cached == null) {
      Future<V> made = loop.offLoop(encode);
      put(key, version, made.toCompletionStage().toCompletableFuture());
      return made;
    }
    return cached.isDone() && !cached.isCompletedExceptionally()
        ? Future.succeededFuture(cached.join())
        : Future.fromCompletionStage(cached, loop.context());
  }

  @SuppressWarnings("unchecked") // only this object puts entries under keys that name it
  private @Nullable CompletableFuture<V> find(Object key, Object version) {
    Entry<V> entry = (Entry<V>) cache.get(new Key(this, key));
    boolean usable =
        entry != null && entry.version.equals(version) && !entry.value.isCompletedExceptionally();
    return entry != null && usable ? entry.value : null;
  }

  private void put(Object key, Object version, CompletableFuture<V> value) {
    Key owned = new Key(this, key);
    Entry<V> entry = new Entry<>(version, value);
    long keyBytes = (long) BYTES_PER_CHAR * (key.toString().length() + version.toString().length());
    cache.put(owned, entry, keyBytes);
    var unused =
        value.thenAccept(
            made -> cache.resize(owned, entry, keyBytes + sizeBytes.applyAsLong(made)));
  }
}

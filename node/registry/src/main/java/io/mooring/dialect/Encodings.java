package io.mooring.dialect;

import io.vertx.core.Future;
import java.lang.ref.SoftReference;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest encoding of each part of a list, so that a change costs only the encoding of its
 * service. An entry is used only for the version that it was made from, so it delays nothing. The
 * heap takes entries back when it runs short. Any thread.
 */
public final class Encodings<V> {

  private static final int MAX_ENTRIES = 50_000;

  private record Entry<V>(String version, SoftReference<CompletableFuture<V>> value) {}

  private final Map<String, Entry<V>> entries = new ConcurrentHashMap<>();

  private @Nullable CompletableFuture<V> find(String key, String version) {
    Entry<V> entry = entries.get(key);
    CompletableFuture<V> value =
        entry != null && entry.version.equals(version) ? entry.value.get() : null;
    return value == null || value.isCompletedExceptionally() ? null : value;
  }

  private void keep(String key, String version, CompletableFuture<V> value) {
    if (entries.size() >= MAX_ENTRIES) {
      entries.clear(); // callers choose some keys, and services vanish
    }
    entries.put(key, new Entry<>(version, new SoftReference<>(value)));
  }

  /** Returns an encoding, and makes it on this thread if need be. Not for an event loop. */
  public V get(String key, String version, Supplier<V> encode) {
    CompletableFuture<V> kept = find(key, version);
    if (kept != null && kept.isDone()) {
      return kept.join();
    }
    V made = encode.get();
    keep(key, version, CompletableFuture.completedFuture(made));
    return made;
  }

  /** Returns an encoding on a loop. It is made elsewhere, once for all who ask meanwhile. */
  public Future<V> get(RegistryAccess registry, String key, String version, Supplier<V> encode) {
    CompletableFuture<V> kept = find(key, version);
    if (kept == null) {
      Future<V> made = registry.offLoop(encode);
      keep(key, version, made.toCompletionStage().toCompletableFuture());
      return made;
    }
    return kept.isDone()
        ? Future.succeededFuture(kept.join())
        : Future.fromCompletionStage(kept, registry.loop().context());
  }
}

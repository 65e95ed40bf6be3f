package io.mooring.client;

import io.mooring.client.internal.CallbackMailbox;
import io.mooring.client.internal.Transport;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The decoded values of all keys under a prefix, kept current by a watch. The cache always reflects
 * the prefix at a single revision, and keeps its last state while the cluster is unavailable. It is
 * empty until {@link #ready}. Each key in the cache is the full key, including the prefix.
 *
 * <p>A key that is not valid UTF-8, or whose value the codec rejects, is logged and treated as
 * absent.
 */
public final class PrefixCache<T> implements AutoCloseable {

  private static final System.Logger LOG = System.getLogger(PrefixCache.class.getName());

  private final Transport transport;
  private final Codec<T> codec;
  private final Watcher watcher;
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();

  private final Lock lock = new ReentrantLock();
  private final TreeMap<String, T> values = new TreeMap<>();

  /** A copy of the values, created lazily by the first reader after a change. */
  private volatile @Nullable SortedMap<String, T> snapshot;

  private volatile long revision;
  private volatile boolean closed;

  PrefixCache(MooringClient client, String prefix, Codec<T> codec) {
    this.transport = client.transport();
    this.codec = Objects.requireNonNull(codec, "codec");
    this.watcher = client.watch(Watch.prefix(prefix).withListing(), this::apply);
  }

  /**
   * Returns a future that completes once the first listing has been loaded. It fails in the same
   * ways as {@link Watcher#ready}.
   */
  public CompletableFuture<Void> ready() {
    return watcher.ready();
  }

  /**
   * Returns a future that completes when the cache is closed, or fails if the cache stops following
   * the store for one of the reasons listed in {@link WatchListener#onError}. The cache then keeps
   * its last state.
   */
  public CompletableFuture<Void> ended() {
    return watcher.ended();
  }

  /** Returns the value of a key. */
  public Optional<T> get(String key) {
    lock.lock();
    try {
      return Optional.ofNullable(values.get(key));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns an immutable copy of all entries. The same object is returned until something changes.
   */
  public SortedMap<String, T> snapshot() {
    SortedMap<String, T> copy = snapshot;
    if (copy != null) {
      return copy;
    }
    lock.lock();
    try {
      copy = snapshot;
      if (copy == null) {
        copy = Collections.unmodifiableSortedMap(new TreeMap<>(values));
        snapshot = copy;
      }
      return copy;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the revision of the last change or listing that the cache reflects, or 0 before the
   * first. It decreases if the store is restored to an earlier revision.
   */
  public long revision() {
    return revision;
  }

  /**
   * Calls a listener with the {@link #snapshot} as soon as the cache is ready, and again after
   * changes, one call at a time. A slow listener may skip intermediate states but always receives
   * the latest, and it delays neither the cache nor other listeners. Exceptions from the listener
   * are logged.
   */
  public void addListener(Consumer<? super SortedMap<String, T>> listener) {
    Listener added = new Listener(Objects.requireNonNull(listener, "listener"));
    listeners.add(added);
    if (revision != 0) {
      added.signal();
    }
  }

  /** Removes a listener. At most one more call to it may still be in progress. */
  public void removeListener(Consumer<? super SortedMap<String, T>> listener) {
    listeners.removeIf(each -> each.consumer.equals(listener));
  }

  /**
   * Stops following the store. The future completes when the last codec and listener calls have
   * returned, so neither the codec nor a listener may wait for it. The future never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    close();
    return transport.publish(
        watcher
            .closeAsync()
            .thenCompose(stopped -> CompletableFuture.allOf(pendingListenerCalls())));
  }

  private CompletableFuture<?>[] pendingListenerCalls() {
    return listeners.stream().map(it -> it.mailbox.drained()).toArray(CompletableFuture<?>[]::new);
  }

  /** Stops following the store, without waiting. The last state remains readable. */
  @Override
  public void close() {
    closed = true;
    watcher.close();
  }

  private void apply(WatchUpdate update) {
    // The codec is application code, so run it before taking the lock.
    List<WatchEvent> events = update.events().stream().filter(this::hasTextKey).toList();
    List<Optional<T>> decoded = events.stream().map(this::decode).toList();
    lock.lock();
    try {
      for (int i = 0; i < events.size(); i++) {
        String key = events.get(i).key().toString();
        decoded.get(i).ifPresentOrElse(value -> values.put(key, value), () -> values.remove(key));
      }
      snapshot = null;
      revision = update.revision();
    } finally {
      lock.unlock();
    }
    listeners.forEach(Listener::signal);
  }

  private boolean hasTextKey(WatchEvent event) {
    if (!event.key().isText()) {
      LOG.log(System.Logger.Level.WARNING, "prefix cache: skipping a key that is not valid UTF-8");
    }
    return event.key().isText();
  }

  private Optional<T> decode(WatchEvent event) {
    if (event.type() == WatchEvent.Type.DELETE) {
      return Optional.empty();
    }
    try {
      return Optional.of(event.keyValue().value(codec));
    } catch (RuntimeException e) {
      // Omit the exception's message: parsers quote their input, which may be a secret.
      String text =
          "prefix cache: cannot decode " + event.keyValue() + ": " + e.getClass().getName();
      LOG.log(System.Logger.Level.WARNING, text.replaceAll("\\p{Cntrl}", "?"));
      return Optional.empty();
    }
  }

  private final class Listener {
    final Consumer<? super SortedMap<String, T>> consumer;
    final CallbackMailbox mailbox = transport.newMailbox();
    final AtomicBoolean signalled = new AtomicBoolean();

    Listener(Consumer<? super SortedMap<String, T>> consumer) {
      this.consumer = consumer;
    }

    void signal() {
      if (signalled.compareAndSet(false, true)) {
        mailbox.execute(() -> {
          signalled.set(false);
          if (!closed && listeners.contains(this)) {
            consumer.accept(snapshot());
          }
        });
      }
    }
  }
}

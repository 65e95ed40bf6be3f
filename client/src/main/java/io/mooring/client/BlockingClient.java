package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.ClientLoop;
import io.mooring.client.internal.Pager;
import io.mooring.client.internal.Transport;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The blocking API of a {@link MooringClient}; see that class for the details of each call. This
 * class holds no monitor while waiting, so it is suitable for virtual threads.
 *
 * <p>An operation on a lock, election, hold or registration takes that object as its first
 * argument. Methods that start a watch, cache or discovery return once it is ready. For the
 * administrative calls in {@link Leases}, {@link Cluster} and {@link Auth}, use {@link #await}.
 *
 * <p>Every method throws {@link MooringException} on failure, and {@link IllegalStateException} if
 * called on a Vert.x event loop. An interrupt ends the wait and leaves the thread's interrupt flag
 * set. A read then fails with {@code INTERRUPTED}, and a write with {@code OUTCOME_UNKNOWN}.
 */
public final class BlockingClient {

  private final MooringClient client;
  private final Transport transport;

  BlockingClient(MooringClient client) {
    this.client = client;
    this.transport = client.transport();
  }

  /**
   * Waits for a future returned by a client. Unlike {@code join()}, this throws the {@link
   * MooringException} unwrapped, with the caller's stack trace. If the thread is interrupted, this
   * method fails with {@code INTERRUPTED} but leaves the call running, so the call may still
   * succeed.
   */
  public static <T> T await(CompletableFuture<T> future) {
    if (!future.isDone()) {
      ClientLoop.checkMayBlock();
    }
    try {
      return future.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new MooringException(Reason.INTERRUPTED, "interrupted while waiting for a call", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof MooringException failure) {
        throw new MooringException(failure.reason(), String.valueOf(failure.getMessage()), failure);
      }
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw new CompletionException(e.getCause());
    }
  }

  /** Reads a key. */
  public Optional<KeyValue> get(String key) {
    return execute(Get.key(key)).first();
  }

  /** Reads a key. */
  public Optional<KeyValue> get(Bytes key) {
    return execute(Get.of(KeyRange.key(key))).first();
  }

  /** Reads a key and decodes its value. */
  public <T> Optional<T> get(String key, Codec<T> codec) {
    return get(key).map(found -> found.value(codec));
  }

  /** Writes a key. */
  public PutResult put(String key, String value) {
    return execute(Put.of(key, value));
  }

  /** Writes a key. */
  public PutResult put(Bytes key, Bytes value) {
    return execute(Put.of(key, value));
  }

  /** Encodes a value and writes it. */
  public <T> PutResult put(String key, T value, Codec<T> codec) {
    return execute(Put.of(key, value, codec));
  }

  /** Deletes a key. */
  public DeleteResult delete(String key) {
    return execute(Delete.key(key));
  }

  /** Deletes a key. */
  public DeleteResult delete(Bytes key) {
    return execute(Delete.of(KeyRange.key(key)));
  }

  /** Executes an operation. */
  public <R> R execute(Op<R> op) {
    // Only this thread depends on the future, so it is safe to complete it on the event loop.
    return run(op, () -> transport.callOnLoop(op.call()));
  }

  /** Executes an operation with the given timeout instead of the client's. */
  public <R> R execute(Op<R> op, Duration timeout) {
    return run(op, () -> transport.callOnLoop(op.call().timeout(timeout)));
  }

  /**
   * Executes an operation {@linkplain Hold#execute only if the hold is still valid}, and otherwise
   * fails with {@code NOT_HELD}.
   */
  public <R> R execute(Hold hold, Op<R> op) {
    return run(op, () -> hold.execute(op));
  }

  /** Executes an operation {@linkplain MooringClient#executeOnce(Op) exactly once}. */
  public <R> R executeOnce(Op<R> op) {
    return executeOnce(op, transport.timeout());
  }

  /** Executes an operation exactly once, with the given timeout instead of the client's. */
  public <R> R executeOnce(Op<R> op, Duration timeout) {
    return run(op, () -> client.executeOnce(op, timeout));
  }

  /**
   * Reads a {@linkplain MooringClient#scan range of any size}, fetching pages as the stream is
   * consumed. The stream owns no resources and does not need to be closed.
   */
  public Stream<KeyValue> scan(Get get) {
    Pager pager = new Pager(transport, Pager.check(get.proto));
    Iterator<KeyValue> keys =
        new Iterator<>() {
          private Iterator<io.mooring.api.mvccpb.KeyValue> page = Collections.emptyIterator();

          // The page being fetched. It is kept across an interrupt, because the pager advances
          // whether or not anyone is waiting.
          private @Nullable CompletableFuture<List<io.mooring.api.mvccpb.KeyValue>> reading;

          @Override
          public boolean hasNext() {
            while (!page.hasNext() && (reading != null || pager.hasNext())) {
              ClientLoop.checkMayBlock();
              if (reading == null || reading.isCompletedExceptionally()) {
                reading = pager.next();
              }
              page = await(reading).iterator();
              reading = null;
            }
            return page.hasNext();
          }

          @Override
          public KeyValue next() {
            if (!hasNext()) {
              throw new NoSuchElementException();
            }
            return new KeyValue(page.next());
          }
        };
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(keys, Spliterator.ORDERED | Spliterator.NONNULL),
        false);
  }

  /** Reads the {@linkplain MooringClient#history(String, int) versions of a key}, newest first. */
  public List<KeyValue> history(String key, int limit) {
    return history(Bytes.of(key), limit);
  }

  /** Reads the {@linkplain MooringClient#history(String, int) versions of a key}, newest first. */
  public List<KeyValue> history(Bytes key, int limit) {
    return awaitCancelable(() -> client.history(key, limit));
  }

  /** {@linkplain MooringClient#compact Discards the history} before a revision. */
  public void compact(long revision) {
    awaitWrite(() -> client.compact(revision));
  }

  /**
   * {@linkplain MooringClient#watch Starts a watch} and waits until it is {@linkplain Watcher#ready
   * ready}. If the wait fails, the watch is closed.
   */
  public Watcher watch(Watch watch, WatchListener listener) {
    ClientLoop.checkMayBlock();
    Watcher watcher = client.watch(watch, listener);
    awaitOrClose(watcher.ready(), watcher::close);
    return watcher;
  }

  /**
   * {@linkplain MooringClient#cache Starts a cache} and waits until it is {@linkplain
   * PrefixCache#ready ready}. If the wait fails, the cache is closed.
   */
  public <T> PrefixCache<T> cache(String prefix, Codec<T> codec) {
    ClientLoop.checkMayBlock();
    PrefixCache<T> cache = client.cache(prefix, codec);
    awaitOrClose(cache.ready(), cache::close);
    return cache;
  }

  /** Returns the {@linkplain MooringClient#session shared session}. */
  public Session session() {
    return awaitCancelable(client::session);
  }

  /**
   * {@linkplain MooringClient#openSession Opens a session}. If the thread is interrupted, no
   * session is left open.
   */
  public Session openSession(Duration ttl) {
    return awaitCancelable(() -> client.openSession(ttl));
  }

  /**
   * {@linkplain DistributedLock#acquire Waits for a permit}. An interrupt withdraws the request.
   */
  public Hold acquire(DistributedLock lock) {
    return awaitCancelable(lock::acquire);
  }

  /**
   * {@linkplain DistributedLock#tryAcquire Waits for a permit} for a limited time. An interrupt
   * withdraws the request.
   */
  public Optional<Hold> tryAcquire(DistributedLock lock, Duration wait) {
    return awaitCancelable(() -> lock.tryAcquire(wait));
  }

  /**
   * {@linkplain Election#campaign Waits to become the leader}. An interrupt withdraws the
   * candidate. To campaign again whenever leadership is lost, use {@link Election#whileLeading}.
   */
  public Hold campaign(Election election, String value) {
    return awaitCancelable(() -> election.campaign(value));
  }

  /** {@linkplain Election#proclaim Updates the leader's value} without a new election. */
  public PutResult proclaim(Election election, Hold leadership, String value) {
    return awaitWrite(() -> election.proclaim(leadership, value));
  }

  /** Returns the leader of an election, or empty if there are no candidates. */
  public Optional<KeyValue> leader(Election election) {
    return awaitCancelable(election::leader);
  }

  /**
   * {@linkplain Registry#register Registers an instance}. An interrupt withdraws the registration.
   */
  public Registration register(ServiceInstance instance) {
    return awaitCancelable(() -> client.registry().register(instance));
  }

  /**
   * {@linkplain Registration#update Replaces a registered instance}. An interrupt ends the wait but
   * does not cancel the update.
   */
  public void update(Registration registration, ServiceInstance instance) {
    awaitWrite(() -> registration.update(instance));
  }

  /**
   * {@linkplain Registration#setStatus Changes an instance's status}. An interrupt ends the wait
   * but does not cancel the change.
   */
  public void setStatus(Registration registration, ServiceInstance.Status status) {
    awaitWrite(() -> registration.setStatus(status));
  }

  /**
   * {@linkplain Registry#discover(String) Starts tracking a service} and waits for the {@linkplain
   * Discovery#ready first instance list}. If the wait fails, the discovery is closed. A service in
   * another namespace may start later: its discovery is returned, and {@link Discovery#instances}
   * fails with {@code NOT_FOUND} until an instance is up.
   */
  public Discovery discover(String name) {
    return discover(name, instances -> {});
  }

  /**
   * Like {@link #discover(String)}, but with {@linkplain Registry#discover(String, Consumer) a
   * listener}.
   */
  public Discovery discover(String name, Consumer<List<ServiceInstance>> listener) {
    ClientLoop.checkMayBlock();
    Discovery discovery = client.registry().discover(name, listener);
    awaitOrClose(
        discovery
            .ready()
            .exceptionallyCompose(error ->
                Transport.unwrap(error) instanceof MooringException failure
                        && failure.reason() == MooringException.Reason.NOT_FOUND
                    ? CompletableFuture.completedFuture(List.of())
                    : CompletableFuture.failedFuture(error)),
        discovery::close);
    return discovery;
  }

  /** Reads the {@linkplain Registry#services names of all services}. */
  public List<String> services() {
    return awaitCancelable(client.registry()::services);
  }

  /** Reads the {@linkplain Registry#instances instances of a service}, regardless of status. */
  public List<ServiceInstance> instances(String name) {
    return awaitCancelable(() -> client.registry().instances(name));
  }

  private static <R> R run(Op<R> op, Supplier<CompletableFuture<R>> call) {
    return op.isReadOnly() ? awaitCancelable(call) : awaitWrite(call);
  }

  /** Makes a call that has no lasting effect if it is canceled. */
  private static <T> T awaitCancelable(Supplier<CompletableFuture<T>> call) {
    ClientLoop.checkMayBlock();
    CompletableFuture<T> future = call.get();
    try {
      return await(future);
    } catch (MooringException e) {
      // If the result raced with the interrupt, return it, because it may need to be closed.
      if (future.cancel(false) || future.isCompletedExceptionally()) {
        throw e;
      }
      return future.join();
    }
  }

  private static <T> T awaitWrite(Supplier<CompletableFuture<T>> call) {
    ClientLoop.checkMayBlock();
    CompletableFuture<T> future = call.get();
    try {
      return await(future);
    } catch (MooringException e) {
      if (e.reason() != Reason.INTERRUPTED) {
        throw e;
      }
      future.cancel(false);
      throw new MooringException(
          Reason.OUTCOME_UNKNOWN, "interrupted; the write may or may not have been applied", e);
    }
  }

  private static void awaitOrClose(CompletableFuture<?> ready, Runnable close) {
    try {
      await(ready);
    } catch (RuntimeException e) {
      close.run();
      throw e;
    }
  }
}

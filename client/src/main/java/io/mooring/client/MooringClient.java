package io.mooring.client;

import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.ClientSettings;
import io.mooring.client.internal.ExactlyOnce;
import io.mooring.client.internal.LeaseKeeper;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Subscription;
import io.mooring.client.internal.Transport;
import io.mooring.client.internal.WatchMultiplexer;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * A client for a Mooring or etcd cluster. An application needs only one: share it, and close it at
 * shutdown.
 *
 * <p><b>Calls</b> return futures and never block; see {@link #blocking} for the blocking API. Each
 * call has a deadline and reports failure as a {@link MooringException}. Until the deadline, reads
 * are retried on other members. A write is retried only if it definitely was not applied. Otherwise
 * it fails with {@code OUTCOME_UNKNOWN}, unless it was made with {@link #executeOnce}. Concurrent
 * calls may be applied in any order. Canceling a future, or completing it as {@code orTimeout}
 * does, prevents further attempts but does not stop one that is in flight.
 *
 * <p><b>Callbacks</b>, including those attached to futures, run on client threads that do none of
 * the client's I/O, so they may block. See {@link ClientBuilder#executor}.
 *
 * <p><b>A restore</b> that loses writes which the client has seen ends its sessions and plain
 * watches, and reloads its caches. The client can miss a restore that did not bump the revision, as
 * with {@code --bump-revision 0}, a copied data directory or etcd:
 *
 * <ul>
 *   <li>A plain watch whose last event predates the backup can miss events.
 *   <li>A session stays active if the history was compacted and the key that the client last wrote
 *       is missing or was overwritten.
 *   <li>The client cannot check keys that its user may not read. For a cache of more than 10,000
 *       keys, it checks only the key count and the last change.
 *   <li>Behind {@code etcd grpc-proxy} the client sees no reconnect, so restart the proxy after a
 *       restore.
 * </ul>
 */
public final class MooringClient implements AutoCloseable {

  private final Transport transport;
  private final WatchMultiplexer watches;
  private final LeaseKeeper keeper;
  private final ExactlyOnce exactlyOnce;
  private final LatePutCleaner latePuts;
  private final Registry registry;
  private final NamespaceKeys namespace;
  private final AtomicReference<Session> sharedSession = new AtomicReference<>();

  MooringClient(ClientSettings settings) {
    namespace = settings.namespace;
    transport = new Transport(settings);
    watches = new WatchMultiplexer(transport);
    keeper = new LeaseKeeper(transport);
    exactlyOnce = new ExactlyOnce(transport, keeper);
    latePuts = new LatePutCleaner(this);
    registry =
        new Registry(this, new RegistrationManager(this, keeper, settings.sessionTtlSeconds));
  }

  /**
   * Returns a client with default settings, which connects on its first call.
   *
   * @param endpoints in the same format as for {@link ClientBuilder#endpoints(String...)}
   */
  public static MooringClient connect(String... endpoints) {
    return builder().endpoints(endpoints).build();
  }

  /** Returns a client with default settings for the given URLs, such as those from the test kit. */
  public static MooringClient connect(Collection<URI> urls) {
    return builder().urls(urls).build();
  }

  /** Returns a builder for configuring TLS, credentials and other settings. */
  public static ClientBuilder builder() {
    return new ClientBuilder();
  }

  /** Returns the blocking API of this client. */
  public BlockingClient blocking() {
    return new BlockingClient(this);
  }

  /** Reads a key. */
  public CompletableFuture<Optional<KeyValue>> get(String key) {
    return executeAndMap(Get.key(key), GetResult::first);
  }

  /** Reads a key. */
  public CompletableFuture<Optional<KeyValue>> get(Bytes key) {
    return executeAndMap(Get.of(KeyRange.key(key)), GetResult::first);
  }

  /**
   * Reads a key and decodes its value. If the codec throws, the future fails with that exception.
   */
  public <T> CompletableFuture<Optional<T>> get(String key, Codec<T> codec) {
    Objects.requireNonNull(codec, "codec");
    return executeAndDecode(Get.key(key), found -> found.first().map(it -> it.value(codec)));
  }

  /** Writes a key. */
  public CompletableFuture<PutResult> put(String key, String value) {
    return execute(Put.of(key, value));
  }

  /** Writes a key. */
  public CompletableFuture<PutResult> put(Bytes key, Bytes value) {
    return execute(Put.of(key, value));
  }

  /** Encodes a value and writes it. */
  public <T> CompletableFuture<PutResult> put(String key, T value, Codec<T> codec) {
    return execute(Put.of(key, value, codec));
  }

  /** Deletes a key. */
  public CompletableFuture<DeleteResult> delete(String key) {
    return execute(Delete.key(key));
  }

  /** Deletes a key. */
  public CompletableFuture<DeleteResult> delete(Bytes key) {
    return execute(Delete.of(KeyRange.key(key)));
  }

  /** Executes a {@link Get}, {@link Put}, {@link Delete} or {@link Txn}. */
  public <R> CompletableFuture<R> execute(Op<R> op) {
    return transport.call(op.call());
  }

  /** Executes an operation with the given timeout instead of the client's. */
  public <R> CompletableFuture<R> execute(Op<R> op, Duration timeout) {
    return transport.call(op.call().timeout(timeout));
  }

  /**
   * Executes an operation and converts its result on the event loop. Unlike a future from {@code
   * thenApply}, the returned future propagates cancellation to the call.
   */
  <R, T> CompletableFuture<T> executeAndMap(Op<R> op, Function<R, T> conversion) {
    return transport.call(op.call().map(conversion));
  }

  /**
   * Like {@link #executeAndMap}, but converts on a callback thread. Use this if the conversion is
   * slow or runs application code.
   */
  <R, T> CompletableFuture<T> executeAndDecode(Op<R> op, Function<R, T> conversion) {
    return transport.start(caller ->
        transport
            .callOnLoop(op.call().onBehalfOf(caller))
            .thenApplyAsync(conversion, transport.newMailbox()));
  }

  /**
   * Executes a write that fails early instead of waiting for an unresponsive member. For callers
   * that do their own retries.
   */
  <R> CompletableFuture<R> executeFailIfUnresponsive(Op<R> op) {
    return transport.call(op.call().failIfUnresponsive());
  }

  /**
   * Executes an operation exactly once. If a response is lost, the client determines whether the
   * write was applied, and retries only if it was not. The call can still fail with {@code
   * OUTCOME_UNKNOWN} if the cluster stays unavailable beyond the deadline or for longer than the
   * TTL of {@link #session}.
   *
   * <p>Each such write also updates a small marker key under {@link
   * ClientBuilder#exactlyOncePrefix}, so it always creates a revision, and the user needs read and
   * write permission on that prefix. The marker uses up to three of the operations allowed in a
   * transaction.
   *
   * @throws IllegalArgumentException if the operation deletes a range that contains the marker keys
   */
  public <R> CompletableFuture<R> executeOnce(Op<R> op) {
    return executeOnce(op, transport.timeout());
  }

  /**
   * Executes an operation {@linkplain #executeOnce(Op) exactly once}, with the given timeout
   * instead of the client's.
   */
  public <R> CompletableFuture<R> executeOnce(Op<R> op, Duration timeout) {
    return op.isReadOnly()
        ? execute(op, timeout)
        : exactlyOnce.execute(
            op.request(), ClientSettings.nanos("the timeout", timeout), op::result);
  }

  /**
   * Reads a range of any size at a single revision, in ascending key order. Each subscriber gets
   * its own read, which fetches pages on demand. The client's timeout applies to each page. The
   * scan fails with {@code COMPACTED} if its revision is compacted before it finishes.
   *
   * @throws IllegalArgumentException if the read specifies a different order or is count-only
   */
  public Flow.Publisher<KeyValue> scan(Get get) {
    return new ScanPublisher(transport, get);
  }

  /**
   * Reads the versions of a key, newest first, back to its creation or the last compaction. The
   * result is empty if the key does not exist. For deleted keys and for ranges, use {@link
   * Watch#fromRevision}.
   *
   * @param limit the maximum number of versions to return; each costs one read
   */
  public CompletableFuture<List<KeyValue>> history(String key, int limit) {
    return history(Bytes.of(key), limit);
  }

  /** Reads the {@linkplain #history(String, int) versions of a key}, newest first. */
  public CompletableFuture<List<KeyValue>> history(Bytes key, int limit) {
    return KeyHistoryReader.read(transport, key, limit);
  }

  /**
   * Discards the whole store's history before a revision. Fails with {@code COMPACTED} if that
   * history has already been discarded.
   */
  public CompletableFuture<Void> compact(long revision) {
    Op.checkPositive("the revision", revision);
    return transport.call(
        Call.withoutResult(
            Rpc.COMPACT, CompactionRequest.newBuilder().setRevision(revision).build()));
  }

  /**
   * Starts a watch. It survives member failures and lost connections, and ends only through {@link
   * Watcher#close} or with a call to {@link WatchListener#onError}. All watches share one stream.
   */
  public Watcher watch(Watch watch, WatchListener listener) {
    Objects.requireNonNull(listener, "listener");
    Subscription.Sink sink =
        new Subscription.Sink() {
          @Override
          public void onEvents(List<Event> events, long revision, boolean listing) {
            listener.onUpdate(new WatchUpdate(events, revision, listing));
          }

          @Override
          public void onError(MooringException error) {
            listener.onError(error);
          }
        };
    KeyRange range = watch.range;
    Subscription subscription =
        watches.subscribe(
            range.start, range.end, watch.revision, watch.withPrevKv, watch.listing, sink);
    if (watch.mayStartStale) {
      subscription.allowStaleStart();
    }
    return new Watcher(subscription);
  }

  /** Starts a cache of the keys under a prefix, which must not be empty. */
  public <T> PrefixCache<T> cache(String prefix, Codec<T> codec) {
    return new PrefixCache<>(this, prefix, codec);
  }

  /**
   * Returns this client's shared session. The first call opens it, and the first call after it has
   * ended opens a new one. Do not close this session; the client closes it.
   *
   * @see ClientBuilder#sessionTtl
   */
  public CompletableFuture<Session> session() {
    return transport.publish(
        keeper
            .shared()
            .thenApply(lease ->
                sharedSession.updateAndGet(current ->
                    current != null && current.leaseId() == lease.id()
                        ? current
                        : new Session(lease))));
  }

  /**
   * Opens a separate session, which ends no later than when the client is closed.
   *
   * @param ttl the time to live, rounded up to whole seconds
   */
  public CompletableFuture<Session> openSession(Duration ttl) {
    CompletableFuture<Session> opened =
        keeper.open(ClientSettings.seconds("the TTL", ttl)).thenApply(Session::new);
    CompletableFuture<Session> published = transport.publish(opened);
    // If the future was canceled or timed out, the caller has no way to close the session.
    var _ =
        published.whenComplete((session, error) -> {
          if (error != null) {
            var _ = opened.thenCompose(Session::closeAsync);
          }
        });
    return published;
  }

  /** Returns the API for leases that the application renews itself or lets expire. */
  public Leases leases() {
    return new Leases(transport, keeper);
  }

  /** Returns the API for members, alarms and backups. */
  public Cluster cluster() {
    return new Cluster(transport);
  }

  /** Returns the API for users and roles. */
  public Auth auth() {
    return new Auth(transport);
  }

  /**
   * Returns the lock with the given name, such as {@code /locks/report}. The name must not be
   * empty.
   */
  public DistributedLock lock(String name) {
    return semaphore(name, 1);
  }

  /**
   * Returns a lock that admits several holders.
   *
   * @param permits the number of holders, at least 1. The number is not stored in the cluster, so
   *     each client applies its own.
   */
  public DistributedLock semaphore(String name, int permits) {
    return new DistributedLock(this, name, permits, null);
  }

  /**
   * Returns the election with the given name, such as {@code /elections/cron}. The name must not be
   * empty.
   */
  public Election election(String name) {
    return new Election(this, name, null);
  }

  /** Returns the service registry. */
  public Registry registry() {
    return registry;
  }

  /**
   * Returns a future that completes when the client has closed. Closing the Vert.x instance that
   * the client runs on also closes the client. The future never fails.
   */
  public CompletableFuture<Void> ended() {
    return transport.ended();
  }

  /**
   * Ends all watches, revokes all session leases (waiting at most 2 s for that), and closes the
   * connections. Pending calls fail with {@code CLOSED}, except that writes that have already been
   * sent fail with {@code OUTCOME_UNKNOWN}. The future never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return transport.close();
  }

  /** Calls {@link #closeAsync} and waits for it. Does not wait on an event loop. */
  @Override
  public void close() {
    transport.closeAndWait();
  }

  NamespaceKeys namespace() {
    return namespace;
  }

  LatePutCleaner latePuts() {
    return latePuts;
  }

  Transport transport() {
    return transport;
  }
}

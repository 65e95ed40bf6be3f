package io.mooring.client;

import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.mvccpb.Event;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.ExactlyOnce;
import io.mooring.client.internal.LeaseKeeper;
import io.mooring.client.internal.NamespaceKeys;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Settings;
import io.mooring.client.internal.Subscription;
import io.mooring.client.internal.Transport;
import io.mooring.client.internal.Watches;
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
 * A client of a Mooring or etcd cluster. One is enough for an application: share it, and close it
 * at the end.
 *
 * <p><b>Calls</b> return futures and never block; {@link #blocking} has the blocking form. Each has
 * a deadline, and fails with a {@link MooringException}. Until then, reads are repeated on other
 * members. A write is repeated only if it certainly was not applied; otherwise it fails with {@code
 * OUTCOME_UNKNOWN}, unless it was made by {@link #executeOnce}. Calls that overlap may be applied
 * in any order. Cancelling a future, or completing it as {@code orTimeout} does, stops further
 * attempts, but not one that is under way.
 *
 * <p><b>Callbacks</b>, those of futures too, run on threads of the client that do no I/O for it, so
 * they may block. See {@link ClientBuilder#executor}.
 */
public final class MooringClient implements AutoCloseable {

  private final Transport transport;
  private final Watches watches;
  private final LeaseKeeper keeper;
  private final ExactlyOnce exactlyOnce;
  private final LatePuts latePuts;
  private final Registry registry;
  private final NamespaceKeys namespace;
  private final AtomicReference<Session> shared = new AtomicReference<>();

  MooringClient(Settings settings) {
    namespace = settings.namespace;
    transport = new Transport(settings);
    watches = new Watches(transport);
    keeper = new LeaseKeeper(transport);
    exactlyOnce = new ExactlyOnce(transport, keeper);
    latePuts = new LatePuts(this);
    registry = new Registry(this, new Registrar(this, keeper, settings.sessionTtlSeconds));
  }

  /**
   * Returns a client with default settings. Its first call connects.
   *
   * @param endpoints as for {@link ClientBuilder#endpoints(String...)}
   */
  public static MooringClient connect(String... endpoints) {
    return builder().endpoints(endpoints).build();
  }

  /** Returns a client with default settings, for URLs such as those of the test kit. */
  public static MooringClient connect(Collection<URI> urls) {
    return builder().urls(urls).build();
  }

  /** Returns a builder, for TLS, users and other settings. */
  public static ClientBuilder builder() {
    return new ClientBuilder();
  }

  /** Returns the blocking form of this client. */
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

  /** Reads a key and decodes its value. The future fails with what the codec throws. */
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

  /** Executes an operation with a timeout of its own. */
  public <R> CompletableFuture<R> execute(Op<R> op, Duration timeout) {
    return transport.call(op.call().timeout(timeout));
  }

  /**
   * Executes an operation and converts its result, on the event loop. Unlike a future of {@code
   * thenApply}, this one passes a cancellation on to the call.
   */
  <R, T> CompletableFuture<T> executeAndMap(Op<R> op, Function<R, T> conversion) {
    return transport.call(op.call().map(conversion));
  }

  /**
   * As {@link #executeAndMap}, but converts on a callback thread: for a conversion that is slow, or
   * is the application's.
   */
  <R, T> CompletableFuture<T> executeAndDecode(Op<R> op, Function<R, T> conversion) {
    return transport.start(
        caller ->
            transport
                .callOnLoop(op.call().onBehalfOf(caller))
                .thenApplyAsync(conversion, transport.newMailbox()));
  }

  /** Executes a write that its caller repeats, and so need not wait for a member that hangs. */
  <R> CompletableFuture<R> attempt(Op<R> op) {
    return transport.call(op.call().impatient());
  }

  /**
   * Executes an operation exactly once: when an answer is lost, the client finds out whether the
   * write was applied, and repeats it only if not. {@code OUTCOME_UNKNOWN} remains for a cluster
   * that stays away beyond the deadline, or longer than the TTL of {@link #session}.
   *
   * <p>Each such write also writes a small key below {@link ClientBuilder#exactlyOncePrefix}, which
   * the user must be allowed to read and write, and so always makes a revision. It takes up to
   * three of the operations that a transaction may have.
   *
   * @throws IllegalArgumentException if the operation deletes a range with those keys
   */
  public <R> CompletableFuture<R> executeOnce(Op<R> op) {
    return executeOnce(op, transport.timeout());
  }

  /**
   * Executes an operation {@linkplain #executeOnce(Op) exactly once}, with a timeout of its own.
   */
  public <R> CompletableFuture<R> executeOnce(Op<R> op, Duration timeout) {
    return op.isReadOnly()
        ? execute(op, timeout)
        : exactlyOnce.execute(op.request(), Settings.nanos("the timeout", timeout), op::result);
  }

  /**
   * Reads a range of any size, at one revision and in ascending order of keys. Each subscriber gets
   * a read of its own, page by page as it requests more; each page has the client's timeout. It
   * fails with {@code COMPACTED} if that revision is compacted meanwhile.
   *
   * @throws IllegalArgumentException if the read has another order, or only counts
   */
  public Flow.Publisher<KeyValue> scan(Get get) {
    return new ScanPublisher(transport, get);
  }

  /**
   * Reads the versions of a key, newest first, back to its creation or to the last compaction.
   * Empty if the key does not exist. For deleted keys and for ranges, see {@link
   * Watch#fromRevision}.
   *
   * @param limit the most versions to return; each costs one read
   */
  public CompletableFuture<List<KeyValue>> history(String key, int limit) {
    return history(Bytes.of(key), limit);
  }

  /** Reads the {@linkplain #history(String, int) versions of a key}, newest first. */
  public CompletableFuture<List<KeyValue>> history(Bytes key, int limit) {
    return History.read(transport, key, limit);
  }

  /**
   * Discards the history before a revision, in the whole store. Fails with {@code COMPACTED} if
   * that has been done already.
   */
  public CompletableFuture<Void> compact(long revision) {
    Op.checkPositive("the revision", revision);
    return transport.call(
        Call.ignoring(Rpc.COMPACT, CompactionRequest.newBuilder().setRevision(revision).build()));
  }

  /**
   * Starts a watch. It survives the loss of members and connections, and ends only by {@link
   * Watcher#close} or with a call of {@link WatchListener#onError}. All watches share one stream.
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
    return new Watcher(
        watches.subscribe(
            range.start, range.end, watch.revision, watch.previous, watch.listing, sink));
  }

  /** Starts a cache of the keys with a prefix, which must not be empty. */
  public <T> PrefixCache<T> cache(String prefix, Codec<T> codec) {
    return new PrefixCache<>(this, prefix, codec);
  }

  /**
   * Returns the session that the users of this client share. It is opened by the first call, and by
   * the first after it has ended. Leave closing it to the client.
   *
   * @see ClientBuilder#sessionTtl
   */
  public CompletableFuture<Session> session() {
    return transport.publish(
        keeper
            .shared()
            .thenApply(
                lease ->
                    shared.updateAndGet(
                        known ->
                            known != null && known.leaseId() == lease.id()
                                ? known
                                : new Session(lease))));
  }

  /**
   * Opens a session of its own, which ends at the latest with the client.
   *
   * @param ttl rounded up to whole seconds
   */
  public CompletableFuture<Session> openSession(Duration ttl) {
    CompletableFuture<Session> opened =
        keeper.open(Settings.seconds("the TTL", ttl)).thenApply(Session::new);
    CompletableFuture<Session> published = transport.publish(opened);
    // A caller that has cancelled the future, or timed it out, could never close the session.
    var unused =
        published.whenComplete(
            (session, error) -> {
              if (error != null) {
                var unusedClosing = opened.thenCompose(Session::closeAsync);
              }
            });
    return published;
  }

  /** Returns the calls for leases that the application renews itself, or lets expire. */
  public Leases leases() {
    return new Leases(transport, keeper);
  }

  /** Returns the calls for members, alarms and backups. */
  public Cluster cluster() {
    return new Cluster(transport);
  }

  /** Returns the calls for users and roles. */
  public Auth auth() {
    return new Auth(transport);
  }

  /** Returns the lock with a name, such as {@code /locks/report}, which must not be empty. */
  public DistributedLock lock(String name) {
    return semaphore(name, 1);
  }

  /**
   * Returns a lock that admits several holders.
   *
   * @param permits at least 1. The number is not stored: each user waits by its own.
   */
  public DistributedLock semaphore(String name, int permits) {
    return new DistributedLock(this, name, permits, null);
  }

  /** Returns the election with a name, such as {@code /elections/cron}, which must not be empty. */
  public Election election(String name) {
    return new Election(this, name, null);
  }

  /** Returns the registry of services. */
  public Registry registry() {
    return registry;
  }

  /**
   * Returns a future that completes when the client has closed, also with the Vert.x that it runs
   * on. It never fails.
   */
  public CompletableFuture<Void> ended() {
    return transport.ended();
  }

  /**
   * Ends all watches, revokes the leases of all sessions, waiting at most 2 s for that, and closes
   * the connections. Pending calls fail with {@code CLOSED}, or {@code OUTCOME_UNKNOWN} if they are
   * writes that have been sent. The future never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return transport.close();
  }

  /** Waits for {@link #closeAsync}, except on an event loop, where it only begins it. */
  @Override
  public void close() {
    transport.closeAndWait();
  }

  NamespaceKeys namespace() {
    return namespace;
  }

  LatePuts latePuts() {
    return latePuts;
  }

  Transport transport() {
    return transport;
  }
}

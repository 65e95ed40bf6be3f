package io.mooring.client.internal;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.vertx.core.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes calls and streams to a member. It waits for a connection and a token, retries failures,
 * and enforces deadlines. Public methods may be called on any thread, and the others only on the
 * event loop.
 */
public final class Transport {

  /**
   * A single timer enforces all deadlines. This is the minimum interval between its scans of the
   * operations.
   */
  private static final long MIN_SWEEP_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final long CLOSE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  public final Stats stats = new Stats();
  public final ClientRegion region;

  final ClientSettings settings;
  final ClientLoop loop;
  final ConnectionManager connectionManager;
  final Authenticator authenticator;
  final RestoreDetector restoreDetector = new RestoreDetector(this);
  final RetryBudget retryBudget = new RetryBudget(System.nanoTime());

  private final Dialer dialer;
  private final CallbackPool pool = new CallbackPool();
  private final Set<Operation> operations = new LinkedHashSet<>();

  /** Operations that are waiting for a connection or a token. */
  private final Set<Operation> waiting = new LinkedHashSet<>();

  /**
   * The callbacks queued during this event loop iteration, batched so that they share one thread
   * wakeup.
   */
  private final List<Runnable> callbacks = new ArrayList<>();

  private final Queue<Supplier<CompletableFuture<?>>> closeHooks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean closing = new AtomicBoolean();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final Runnable removeVertxHook;
  private volatile boolean stopped;

  /** The renewal that other operations are waiting for; see {@link #prioritizeRenewal}. */
  private @Nullable Operation priorityRenewal;

  private @Nullable Runnable cancelSweep;
  private long nextSweepNs;
  private Runnable cancelSync = () -> {};

  /** Validates the settings. Does not connect until the first call. */
  public Transport(ClientSettings settings) {
    this.settings = settings;
    List<Endpoint> endpoints = endpoints(settings);
    region = new ClientRegion(settings);
    authenticator = new Authenticator(this, settings);
    loop = new ClientLoop(settings.vertx);
    try {
      dialer = new Dialer(loop, settings);
    } catch (RuntimeException e) {
      loop.close(() -> {});
      throw e;
    }
    connectionManager =
        new ConnectionManager(loop, settings, endpoints, dialer, new MemberListener());
    removeVertxHook =
        settings.vertx == null
            ? () -> {}
            : VertxInternals.beforeClose(
                loop.vertx,
                done -> {
                  var _ = close().thenRun(done::succeed);
                });
  }

  /** Returns the configured endpoints, excluding those discovered from the member list. */
  public List<Endpoint> initialEndpoints() {
    return endpoints(settings);
  }

  private static List<Endpoint> endpoints(ClientSettings settings) {
    if (settings.endpoints.isEmpty()) {
      throw new IllegalArgumentException("no endpoints are configured");
    }
    if (settings.tls == null
        && settings.endpoints.stream().anyMatch(text -> Endpoint.parse(text, false).secure())) {
      settings.tls = TlsSource.SYSTEM;
    }
    return settings.endpoints.stream().map(text -> endpoint(text, settings)).toList();
  }

  private static Endpoint endpoint(String text, ClientSettings settings) {
    Endpoint endpoint = Endpoint.parse(text, settings.tls != null);
    if (settings.tls != null && !endpoint.secure()) {
      throw new IllegalArgumentException(
          "endpoint " + endpoint + " is plaintext, but the client is configured for TLS");
    }
    return endpoint;
  }

  /** Returns the default call timeout. */
  public Duration timeout() {
    return Duration.ofNanos(settings.timeoutNs);
  }

  /** Makes a call whose future completes on a callback thread. */
  public <T extends @Nullable Object> CompletableFuture<T> call(Call<?, ?, T> call) {
    if (call.target != null) {
      endpoint(call.target, settings);
    }
    if (!tryAcquireCallPermit()) {
      return CompletableFuture.failedFuture(overloadedError());
    }
    call.countsAsPending = true;
    call.bind(this);
    if (call.caller == null) {
      call.onBehalfOf(call.future);
    }
    if (stopped || !loop.execute(() -> admit(call))) {
      releaseCallPermit();
      return CompletableFuture.failedFuture(closedError());
    }
    return call.future;
  }

  /** Makes a call whose future completes on the event loop. Dependent stages must not block. */
  public <T extends @Nullable Object> CompletableFuture<T> callOnLoop(Call<?, ?, T> call) {
    call.completesOnLoop = true;
    return call(call);
  }

  /** Opens a stream of requests. */
  public <Q extends MessageLite, R extends MessageLite> StreamingCall<Q, R> stream(
      Rpc<Q, R> rpc, StreamingCall.Observer<R> observer) {
    StreamingCall<Q, R> stream = new StreamingCall<>(rpc, null, observer);
    stream.bind(this);
    if (stopped || !loop.execute(() -> admit(stream))) {
      observer.onEnd(closedError());
    }
    return stream;
  }

  /**
   * Returns a future with the same outcome that completes on a callback thread. Canceling it does
   * not affect the source.
   */
  public <T extends @Nullable Object> CompletableFuture<T> publish(CompletableFuture<T> source) {
    return start(caller -> source);
  }

  /**
   * Starts a multi-step task and {@linkplain #publish publishes} its outcome.
   *
   * @param work receives the caller's future, which it passes to {@link Call#onBehalfOf} for each
   *     of its calls
   */
  public <T extends @Nullable Object> CompletableFuture<T> start(
      Function<CompletableFuture<?>, CompletableFuture<T>> work) {
    CompletableFuture<T> published = new CompletableFuture<>();
    CompletableFuture<T> source = work.apply(published);
    // Completing inline is safe here, because nothing can depend on the future before it is
    // returned.
    Executor executor = source.isDone() ? Runnable::run : this::runCallback;
    var _ =
        source.whenComplete((result, error) ->
            executor.execute(() -> {
              if (error == null) {
                published.complete(result);
              } else {
                published.completeExceptionally(unwrap(error));
              }
            }));
    return published;
  }

  /** Unwraps the {@link CompletionException} that a dependent future adds. */
  public static Throwable unwrap(Throwable error) {
    return error instanceof CompletionException && error.getCause() != null
        ? error.getCause()
        : error;
  }

  /** Returns a serial executor for one listener's calls. */
  public CallbackMailbox newMailbox() {
    return new CallbackMailbox(this::runCallback);
  }

  /** Runs a task on a callback thread after a delay, unless the client has closed by then. */
  public void schedule(long delayNs, Runnable task) {
    loop.execute(() ->
        loop.schedule(
            delayNs,
            () -> {
              if (!stopped) {
                runCallback(() -> CallbackPool.runSafely(task));
              }
            }));
  }

  /**
   * Adds a hook to {@link #close}. All hooks start together on the event loop, newest first. They
   * may still make calls, and have 2 s to finish.
   */
  public void addCloseHook(Supplier<CompletableFuture<?>> hook) {
    closeHooks.add(hook);
  }

  /** Returns whether {@link #close} has been called. */
  public boolean isClosing() {
    return closing.get();
  }

  /** Returns a future that completes when {@link #close} has finished. */
  public CompletableFuture<Void> ended() {
    return publish(closed);
  }

  /**
   * Returns a future that completes when {@code resourceClosed} does or the client has closed,
   * whichever is first.
   */
  public CompletableFuture<Void> endedWith(CompletableFuture<Void> resourceClosed) {
    return publish(CompletableFuture.anyOf(resourceClosed, closed).thenAccept(first -> {}));
  }

  public CompletableFuture<Void> close() {
    if (closing.compareAndSet(false, true) && !loop.execute(this::runCloseHooks)) {
      stopped = true;
      closed.complete(null);
    }
    return publish(closed);
  }

  /** Closes the client and waits for it to finish, unless called on an event loop. */
  public void closeAndWait() {
    var _ = close();
    if (!Context.isOnEventLoopThread()) {
      closed.join();
    }
  }

  private void runCloseHooks() {
    List<Supplier<CompletableFuture<?>>> hooks = new ArrayList<>(closeHooks);
    List<CompletableFuture<?>> running = new ArrayList<>();
    for (int i = hooks.size() - 1; i >= 0; i--) {
      Supplier<CompletableFuture<?>> hook = hooks.get(i);
      CallbackPool.runSafely(() -> running.add(hook.get()));
    }
    Runnable cancelLimit = loop.schedule(CLOSE_TIMEOUT_NS, this::stop);
    var _ =
        CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new))
            .whenComplete((nothing, error) -> {
              cancelLimit.run();
              loop.execute(this::stop);
            });
  }

  private void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    connectionManager.close();
    List.copyOf(operations).forEach(operation -> operation.fail(closedError()));
    dialer.close();
    cancelSync.run();
    if (cancelSweep != null) {
      cancelSweep.run();
    }
    flushCallbacks();
    removeVertxHook.run();
    loop.close(() -> {
      closed.complete(null);
      pool.close();
    });
  }

  static MooringException cancelledError() {
    return new MooringException(Reason.CLOSED, "the call was canceled");
  }

  static MooringException closedError() {
    return new MooringException(Reason.CLOSED, "the client is closed");
  }

  MooringException overloadedError() {
    return new MooringException(
        Reason.LIMIT_EXCEEDED,
        "too many pending calls: the limit is " + settings.maxPendingCalls + " (maxPendingCalls)");
  }

  boolean tryAcquireCallPermit() {
    if (stats.pendingCalls.incrementAndGet() > settings.maxPendingCalls) {
      releaseCallPermit();
      return false;
    }
    return true;
  }

  void releaseCallPermit() {
    stats.pendingCalls.decrementAndGet();
  }

  /** Runs application code on a callback thread. May be called on any thread. */
  void runCallback(Runnable callback) {
    if (settings.executor != null) {
      try {
        settings.executor.execute(callback);
      } catch (RejectedExecutionException full) {
        pool.execute(callback); // fall back, or the caller's future would never complete
      }
    } else if (stopped || !loop.isCurrent()) {
      pool.execute(callback);
    } else {
      callbacks.add(callback);
      if (callbacks.size() == 1 && !loop.execute(this::flushCallbacks)) {
        flushCallbacks();
      }
    }
  }

  private void flushCallbacks() {
    if (!callbacks.isEmpty()) {
      pool.executeAll(callbacks);
      callbacks.clear();
    }
  }

  /**
   * Makes an internal call, which is exempt from the pending call limit and completes on the event
   * loop.
   */
  <T extends @Nullable Object> CompletableFuture<T> callInternal(Call<?, ?, T> call) {
    call.completesOnLoop = true;
    submit(call);
    return call.future;
  }

  void submit(Operation operation) {
    operation.bind(this);
    admit(operation);
  }

  private void admit(Operation operation) {
    if (stopped) {
      operation.fail(closedError());
    } else if (!operation.done) {
      operations.add(operation);
      wakeAt(operation.deadlineNs);
      dispatch(operation);
    }
  }

  void remove(Operation operation) {
    operation.done = true;
    operations.remove(operation);
    waiting.remove(operation);
    stopWaitingFor(operation);
  }

  /**
   * Sends a pending lease renewal, and the authentication it needs, ahead of all other calls on a
   * new connection. When a member stops, all of its clients move to the others at the same time,
   * and a member that has restarted recognizes none of their tokens. Without this, every call would
   * be rejected and retried while the leases expire.
   */
  private void prioritizeRenewal() {
    Operation renewal = operations.stream().filter(Transport::isRenewal).findFirst().orElse(null);
    if (renewal != null && settings.user != null && priorityRenewal == null) {
      priorityRenewal = renewal;
      loop.schedule(settings.failoverTimeoutNs, () -> stopWaitingFor(renewal));
    }
  }

  private static boolean isRenewal(Operation operation) {
    return operation.rpc == Rpc.LEASE_KEEP_ALIVE;
  }

  @SuppressWarnings("ReferenceEquality") // operations are compared by identity
  private void stopWaitingFor(Operation renewal) {
    if (renewal == priorityRenewal) {
      priorityRenewal = null;
      loop.execute(this::dispatchWaiting);
    }
  }

  /** Starts the next attempt as soon as there is a connection and a token. */
  void dispatch(Operation operation) {
    if (operation.done) {
      return;
    }
    String token = operation.rpc == Rpc.AUTHENTICATE ? "" : authenticator.token();
    Connection connection = connectionManager.connection();
    if (token == null) {
      waiting.add(operation);
      operation.onWaiting();
      authenticator.authenticate();
    } else if (operation.target != null) {
      dispatchTo(endpoint(operation.target, settings), operation, token);
    } else if (connection == null) {
      waiting.add(operation);
      operation.onWaiting();
      connectionManager.connect();
    } else if (priorityRenewal != null
        && !isRenewal(operation)
        && operation.rpc != Rpc.AUTHENTICATE) {
      waiting.add(operation);
      operation.onWaiting();
    } else {
      operation.start(connection, token);
    }
  }

  private void dispatchTo(Endpoint endpoint, Operation operation, String token) {
    dialer
        .dial(endpoint)
        .onFailure(cause -> operation.fail(AttemptFailure.of(endpoint, cause, false).exception()))
        .onSuccess(connection -> {
          if (!operation.done) {
            operation.start(connection, token);
          }
          connection.retire(new IOException("the call has ended"));
        });
  }

  void failWaiting(MooringException error) {
    List.copyOf(waiting).forEach(operation -> operation.fail(error));
  }

  void dispatchWaiting() {
    List<Operation> ready = List.copyOf(waiting);
    waiting.clear();
    ready.forEach(this::dispatch);
  }

  /**
   * Classifies a failed attempt. A learner's rejection is final only if the call is for that
   * member. Other calls are retried, because a member that is joining is promoted within seconds.
   */
  AttemptFailure classify(
      Operation operation, Connection connection, Throwable cause, boolean sent) {
    connection.rejectsWrites |= AttemptFailure.isReplicaFull(cause);
    if (StatusException.is(cause, EtcdError.NO_LEADER)) {
      connectionManager.onNoLeader();
    }
    if (StatusException.is(cause, EtcdError.LEARNER_UNSUPPORTED)) {
      connectionManager.onLearner(connection);
      if (operation.target != null) {
        return new AttemptFailure(
            connection.endpoint,
            cause,
            AttemptFailure.Remedy.NONE,
            Reason.REFUSED,
            /* mayBeApplied= */ false);
      }
    }
    if (AttemptFailure.isRefusedStream(cause) && connection.isDirect()) {
      return new AttemptFailure(
          connection.endpoint,
          cause,
          AttemptFailure.Remedy.OTHER_MEMBER,
          Reason.UNAVAILABLE,
          /* mayBeApplied= */ false);
    }
    return AttemptFailure.of(connection.endpoint, cause, sent);
  }

  /** Applies the failure's remedy, and returns whether another attempt can succeed. */
  boolean applyRemedy(
      Operation operation, AttemptFailure failure, Connection connection, String usedToken) {
    switch (failure.remedy()) {
      case OTHER_MEMBER -> {
        stopWaitingFor(operation);
        connectionManager.suspect(connection);
      }
      case NEW_TOKEN -> {
        return operation.rpc != Rpc.AUTHENTICATE && authenticator.discardToken(usedToken);
      }
      default -> {}
    }
    return failure.remedy() != AttemptFailure.Remedy.NONE;
  }

  /**
   * Retries an operation: immediately the first time, and with backoff after that. If the member is
   * overloaded, the {@link RetryBudget} also applies.
   */
  void retry(Operation operation) {
    stats.retries.increment();
    operation.onWaiting();
    wakeAt(operation.deadlineNs);
    AttemptFailure failure = operation.lastFailure;
    boolean overBudget =
        failure != null
            && failure.remedy() == AttemptFailure.Remedy.RETRY_WITHIN_BUDGET
            && !retryBudget.tryAcquire(System.nanoTime());
    int earlierFailures = operation.failures++;
    if (earlierFailures == 0 && !overBudget) {
      loop.execute(() -> dispatch(operation));
      return;
    }
    // Leave time for the next attempt, so that the budget alone never makes a call time out.
    long delayNs =
        Math.max(
            Backoff.delayNs(earlierFailures),
            overBudget
                ? Math.min(Backoff.longestDelayNs(), (operation.deadlineNs - System.nanoTime()) / 2)
                : 0);
    loop.schedule(Math.min(delayNs, operation.maxBackoffNs), () -> dispatch(operation));
  }

  /** Ensures that the operations are swept by the given time. */
  void wakeAt(long dueNs) {
    if (!stopped && (cancelSweep == null || dueNs - nextSweepNs < -MIN_SWEEP_INTERVAL_NS)) {
      if (cancelSweep != null) {
        cancelSweep.run();
      }
      nextSweepNs = dueNs;
      cancelSweep =
          loop.schedule(Math.max(dueNs - System.nanoTime(), MIN_SWEEP_INTERVAL_NS), this::sweep);
    }
  }

  private void sweep() {
    cancelSweep = null;
    long nowNs = System.nanoTime();
    long nextNs = nowNs + settings.timeoutNs;
    for (Operation operation : List.copyOf(operations)) {
      if (!operation.done && operation.dueNs() - nowNs <= 0) {
        if (operation.deadlineNs - nowNs <= 0) {
          operation.fail(timeoutError(operation));
        } else {
          operation.onDue(nowNs);
        }
      }
      if (!operation.done && operation.dueNs() - nextNs < 0) {
        nextNs = operation.dueNs();
      }
    }
    if (!operations.isEmpty()) {
      wakeAt(nextNs);
    }
  }

  private MooringException timeoutError(Operation operation) {
    String text = operation.rpc + " timed out";
    AttemptFailure last = operation.lastFailure;
    if (operation instanceof Call<?, ?, ?> call && call.pendingEndpoint() != null) {
      text += ": " + call.pendingEndpoint() + ": no response";
    } else if (operation.target != null) {
      text += ": " + (last == null ? operation.target + ": no response" : last);
    } else if (connectionManager.connection() == null) {
      return unreachableError(text + ": ");
    } else {
      text +=
          last != null
              ? ": " + last
              : authenticator.isAuthenticating()
                  ? ": no response to the authentication request"
                  : "";
    }
    return new MooringException(Reason.UNAVAILABLE, text, last == null ? null : last.cause());
  }

  /** Returns an error that explains why there is no connection. */
  MooringException unreachableError(String prefix) {
    String why =
        connectionManager.connection() == null ? connectionManager.describeConnectFailures() : "";
    return new MooringException(
        Reason.UNAVAILABLE,
        prefix + (why.isEmpty() ? "no response" : why),
        connectionManager.firstCause());
  }

  /**
   * Schedules the next member list refresh with jitter, so that clients that connected together do
   * not refresh together.
   */
  private void scheduleSync() {
    cancelSync.run();
    long intervalNs = settings.memberSyncIntervalNs;
    cancelSync =
        loop.schedule(
            intervalNs / 2 + ThreadLocalRandom.current().nextLong(intervalNs), this::syncMembers);
  }

  /**
   * Refreshes the member list. The read is linearizable, so it also detects a member that has
   * stopped applying entries.
   */
  private void syncMembers() {
    if (connectionManager.connection() == null) {
      return;
    }
    scheduleSync();
    listMembers(Rpc.MEMBER_LIST, MemberListRequest.newBuilder().setLinearizable(true).build());
  }

  private void listMembers(
      Rpc<MemberListRequest, MemberListResponse> rpc, MemberListRequest request) {
    var call = Call.of(rpc, request);
    call.counted = request.getLinearizable(); // identifying the cluster is part of connecting
    var _ =
        callInternal(call)
            .thenAccept(list -> {
              if (call.respondedBy != null) {
                connectionManager.update(list, call.respondedBy);
              }
            });
  }

  private final class MemberListener implements ConnectionManager.Listener {
    @Override
    public boolean isWaiting() {
      return !waiting.isEmpty();
    }

    @Override
    public void onConnected(Connection connection) {
      stats.connections.increment();
      if (stats.connections.sum() > 1) {
        prioritizeRenewal();
        restoreDetector.onInterrupted();
      }
      dispatchWaiting();
      List.copyOf(operations).forEach(operation -> operation.onConnected(connection));
      // After an outage, the member list request also shows whether the cluster has recovered.
      if (settings.discoverMembers || connectionManager.isOutageReported()) {
        syncMembers();
      } else if (!settings.failFast) {
        scheduleSync();
        if (!connectionManager.knowsCluster()) {
          listMembers(Rpc.SERIALIZABLE_MEMBER_LIST, MemberListRequest.getDefaultInstance());
        }
      }
    }

    @Override
    public void onRegion(Endpoint endpoint, String reported) {
      region.onReported(endpoint, reported);
    }

    @Override
    public void onUnreachable() {
      failWaiting(unreachableError(""));
    }
  }
}

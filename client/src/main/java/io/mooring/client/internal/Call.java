package io.mooring.client.internal;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.EtcdError;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One unary request and all of its attempts. It is submitted once, to {@link Transport#call}.
 *
 * <p>When a response is overdue, the client looks for another member. A call that is safe to retry
 * is then sent there as well, and the first response wins.
 *
 * @param <T> the result type to which the response is mapped
 */
public final class Call<Q extends MessageLite, R extends MessageLite, T extends @Nullable Object>
    extends Operation {

  final CompletableFuture<T> future = new CompletableFuture<>();

  /** Whether the future completes on the event loop instead of a callback thread. */
  boolean completesOnLoop;

  /** Whether the client's metrics include this call. */
  boolean counted = true;

  /** Whether the call counts against {@link ClientSettings#maxPendingCalls}. */
  boolean countsAsPending;

  /**
   * The future of the caller that is waiting for this call, or null for the client's internal
   * calls.
   */
  @Nullable CompletableFuture<?> caller;

  /** The member that responded. */
  @Nullable Endpoint respondedBy;

  /** When the successful attempt started, in {@link System#nanoTime} terms. */
  long successfulAttemptStartNs;

  private Rpc<Q, R> method;
  private final Q request;
  private final Function<R, T> mapper;
  private final List<Attempt> attempts = new ArrayList<>(1);
  private final long createdNs = System.nanoTime();
  private long responseTimeoutNs;
  private long overdueAtNs;
  private boolean overdue;
  private boolean resendToSameMember;
  private boolean leaderOptional;
  private boolean failIfUnresponsive;
  private boolean watchesCaller;
  private boolean mayBeApplied;
  private @Nullable MooringException error;

  /**
   * Creates a call.
   *
   * @param mapper converts the response; runs on the event loop
   */
  public Call(Rpc<Q, R> rpc, Q request, Function<R, T> mapper) {
    super(rpc);
    this.method = rpc;
    this.request = request;
    this.mapper = mapper;
  }

  /** Returns a call whose result is the raw response. */
  public static <Q extends MessageLite, R extends MessageLite> Call<Q, R, R> of(
      Rpc<Q, R> rpc, Q request) {
    return new Call<>(rpc, request, response -> response);
  }

  /** Returns a call that discards its response. */
  @SuppressWarnings("NullAway") // null is the only Void
  public static <Q extends MessageLite, R extends MessageLite> Call<Q, R, Void> withoutResult(
      Rpc<Q, R> rpc, Q request) {
    return new Call<>(rpc, request, response -> null);
  }

  /** Returns a new call for the same request with a converted result. Options are not copied. */
  public <U> Call<Q, R, U> map(Function<T, U> conversion) {
    return new Call<>(method, request, mapper.andThen(conversion));
  }

  /** Overrides the client's timeout. */
  public Call<Q, R, T> timeout(Duration timeout) {
    timeoutNs = ClientSettings.nanos("the timeout", timeout);
    return this;
  }

  /**
   * Makes a write fail with an unknown outcome as soon as the member is found to be unresponsive,
   * instead of at the deadline.
   */
  public Call<Q, R, T> failIfUnresponsive() {
    failIfUnresponsive = true;
    return this;
  }

  /**
   * Sends the call to one specific member on a dedicated connection, and fails immediately if the
   * connection cannot be opened.
   */
  public Call<Q, R, T> at(String endpoint) {
    Endpoint.parse(endpoint, false);
    target = endpoint;
    return this;
  }

  /**
   * Stops making attempts once the given future is done, whether through cancellation or {@code
   * orTimeout}. With {@link Transport#call}, the default is the call's own future.
   *
   * @param future the caller's future, or null for none
   */
  public Call<Q, R, T> onBehalfOf(@Nullable CompletableFuture<?> future) {
    caller = future;
    return this;
  }

  /** Sets the deadline, in {@link System#nanoTime} terms. */
  Call<Q, R, T> withDeadline(long deadline) {
    timeoutNs = Math.max(1, deadline - System.nanoTime());
    return this;
  }

  /**
   * Resends the request after this delay, even to the same member, because that member's leader may
   * be gone.
   */
  Call<Q, R, T> resendAfter(long delayNs) {
    responseTimeoutNs = delayNs;
    resendToSameMember = true;
    return this;
  }

  /**
   * Makes a read that is rejected for lack of a leader try again without requiring one. The
   * rejection still starts the search for another member.
   */
  Call<Q, R, T> leaderOptional() {
    leaderOptional = true;
    return this;
  }

  /** Returns the original error, before any conversion to {@code OUTCOME_UNKNOWN}. */
  @Nullable MooringException error() {
    return error;
  }

  /**
   * Returns whether any attempt of this write ended without a definite outcome. Does not change
   * once the call has ended.
   */
  boolean mayBeApplied() {
    return mayBeApplied;
  }

  @Override
  void start(Connection connection, String token) {
    if (caller != null && caller.isDone()) {
      fail(Transport.cancelledError());
      return;
    }
    if (rpc.kind == Rpc.Kind.WRITE && !attempts.isEmpty()) {
      return;
    }
    Attempt attempt = new Attempt(connection, token);
    if (responseTimeoutNs == 0) {
      responseTimeoutNs = transport().settings.failoverTimeoutNs;
    }
    overdue = false;
    overdueAtNs = attempt.startedNs + responseTimeoutNs;
    attempts.add(attempt);
    transport().wakeAt(dueNs());
    attempt.exchange = connection.start(method, request, token, attempt);
  }

  /**
   * Withdraws the call if the caller cancels it. Otherwise it would keep counting against {@link
   * ClientSettings#maxPendingCalls} until its deadline.
   */
  @Override
  void onWaiting() {
    if (caller != null && caller.isDone()) {
      withdraw();
    } else if (caller != null && !watchesCaller) {
      watchesCaller = true;
      var _ = caller.whenComplete((result, failure) -> transport().loop.run(this::withdraw));
    }
  }

  private void withdraw() {
    if (attempts.isEmpty()) {
      fail(Transport.cancelledError());
    }
  }

  @Override
  long dueNs() {
    boolean mayBecomeOverdue = !attempts.isEmpty() && target == null && rpc.kind != Rpc.Kind.SLOW;
    return mayBecomeOverdue && overdueAtNs - deadlineNs < 0 ? overdueAtNs : deadlineNs;
  }

  @Override
  void onDue(long nowNs) {
    Attempt newest = attempts.getLast();
    overdue = true;
    responseTimeoutNs *= 2;
    overdueAtNs = nowNs + responseTimeoutNs;
    Connection current = transport().connectionManager.connection();
    if (newest.connection != current || resendToSameMember) {
      resend();
    }
    if (newest.connection.lastServedNs - newest.startedNs <= 0) {
      transport().connectionManager.suspect(newest.connection);
    }
  }

  @Override
  void onConnected(Connection connection) {
    if (!attempts.isEmpty()
        && (overdue || resendToSameMember)
        && attempts.getLast().connection != connection) {
      resend();
    }
  }

  private void resend() {
    if (rpc.kind != Rpc.Kind.WRITE) {
      transport().stats.retries.increment();
      transport().dispatch(this);
    }
  }

  @Override
  void fail(MooringException error) {
    if (!finish()) {
      return;
    }
    this.error = error;
    transport().stats.failures.add(counted ? 1 : 0);
    MooringException reported =
        mayBeApplied
            ? new MooringException(
                Reason.OUTCOME_UNKNOWN,
                "the write may or may not have been applied: " + error.getMessage(),
                error.getCause())
            : error;
    deliver(() -> future.completeExceptionally(reported));
  }

  private void succeed(R response, Attempt attempt) {
    if (!finish()) {
      return;
    }
    transport().retryBudget.onSuccess();
    respondedBy = attempt.connection.endpoint;
    successfulAttemptStartNs = attempt.startedNs;
    if (method.needsLeader()) {
      transport().connectionManager.onServed(attempt.connection, System.nanoTime());
    }
    if (rpc.isWrite()) {
      transport().restoreDetector.onWritten(request, response);
    }
    try {
      T result = mapper.apply(response);
      deliver(() -> future.complete(result));
    } catch (RuntimeException e) {
      deliver(() -> future.completeExceptionally(e));
    }
  }

  private boolean finish() {
    if (done) {
      return false;
    }
    transport().remove(this);
    for (Attempt attempt : attempts) {
      if (attempt.exchange != null) {
        mayBeApplied |= rpc.isWrite() && attempt.exchange.isInFlight();
        attempt.exchange.cancel();
      }
    }
    if (counted) {
      transport().stats.calls.increment();
      transport().stats.callNanos.add(System.nanoTime() - createdNs);
    }
    return true;
  }

  private void deliver(Runnable completion) {
    if (completesOnLoop) {
      complete(completion);
    } else {
      transport().runCallback(() -> complete(completion));
    }
  }

  private void complete(Runnable completion) {
    if (countsAsPending) {
      transport().releaseCallPermit();
    }
    completion.run();
  }

  /** Returns the member whose response is pending, for the timeout message. */
  @Nullable Endpoint pendingEndpoint() {
    return attempts.isEmpty() ? null : attempts.getLast().connection.endpoint;
  }

  private final class Attempt implements Exchange.Observer<R> {
    final Connection connection;
    final String token;
    final long startedNs = System.nanoTime();
    @Nullable Exchange<Q, R> exchange;
    @Nullable R response;

    Attempt(Connection connection, String token) {
      this.connection = connection;
      this.token = token;
    }

    @Override
    public Exchange.AbortPolicy abortPolicy() {
      return (rpc.kind == Rpc.Kind.WRITE && !failIfUnresponsive) || rpc.kind == Rpc.Kind.SLOW
          ? Exchange.AbortPolicy.WHEN_CLOSED
          : Exchange.AbortPolicy.WHEN_UNRESPONSIVE;
    }

    @Override
    public void onMessage(R message) {
      response = message;
    }

    @Override
    public void onEnd(@Nullable Throwable cause, boolean sent) {
      attempts.remove(this);
      if (response != null) {
        succeed(response, this);
        return;
      }
      AttemptFailure failure =
          transport()
              .classify(
                  Call.this,
                  connection,
                  cause == null ? new IOException("the member sent no response") : cause,
                  sent);
      mayBeApplied |= rpc.isWrite() && failure.mayBeApplied();
      lastFailure = failure;
      if (leaderOptional && StatusException.is(cause, EtcdError.NO_LEADER)) {
        method = method.as(Rpc.Kind.LOCAL);
        resendToSameMember = true; // etcd and older members would wait for a leader
      }
      boolean retryable = transport().applyRemedy(Call.this, failure, connection, token);
      if (!retryable || (mayBeApplied && rpc.kind == Rpc.Kind.WRITE)) {
        fail(DeniedRequest.explain(failure.exception(), transport().settings, request));
      } else if (attempts.isEmpty()) {
        transport().retry(Call.this);
      }
    }
  }
}

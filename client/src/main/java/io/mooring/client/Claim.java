package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One position in the queue of a lock, semaphore or election, from request to release.
 *
 * <p>The queue follows etcd's recipe: each claim is a key under {@code name/}, ordered by create
 * revision. A claim is granted once the number of older keys is less than the number of permits.
 * New keys always join at the back, so a granted claim stays granted for as long as its key exists.
 *
 * <ol>
 *   <li><b>Join.</b> One transaction creates the key if it is absent and reads the keys immediately
 *       ahead. It is safe to retry after a lost response, because no other claim uses this key.
 *   <li><b>Wait.</b> One of the {@code permits} keys immediately ahead must be deleted before this
 *       claim can be granted, so only those deletes trigger a recheck. This avoids a thundering
 *       herd on release.
 *   <li><b>Hold.</b> The claim detects its loss through its session and a watch on its own key.
 *   <li><b>Leave.</b> The key is deleted, no matter how the claim ends.
 * </ol>
 *
 * <pre>
 *   state         event                                        next state
 *   PREPARING     it has a session, or its backoff elapses     JOINING
 *   JOINING       the key exists                               QUEUED
 *                 no response, or the shared session ended     PREPARING
 *                 it leaves                                    WITHDRAWING
 *   QUEUED        fewer keys than permits are ahead            HELD
 *   WITHDRAWING   the join returns                             ENDED
 *   any other     it leaves                                    ENDED
 * </pre>
 *
 * <p>A claim leaves when it is released or canceled, its wait times out, a call is rejected, or its
 * session or key is gone. It deletes its key on entering {@code ENDED}.
 *
 * <p>All non-volatile fields are confined to {@link #steps}.
 */
final class Claim {

  /**
   * Distinguishes claims on the same session. etcd's key format cannot, because it contains only
   * the lease ID. The console recognizes these numbers by their leading digits, and so can tell
   * them from the 42 in etcd's key for the lock /locks/order/42.
   */
  private static final AtomicLong SEQUENCE = new AtomicLong(9_000_000_000_000_000_000L);

  /**
   * The extra time that a timed-out request may take to delete its key before it reports the
   * timeout.
   */
  private static final long DELETE_GRACE_NS = TimeUnit.SECONDS.toNanos(1);

  private enum State {
    PREPARING,
    JOINING,
    QUEUED,
    HELD,
    /**
     * Waiting for the join to return before deleting the key, because the delete could otherwise
     * overtake the join.
     */
    WITHDRAWING,
    ENDED;

    boolean hasLeft() {
      return this == WITHDRAWING || this == ENDED;
    }
  }

  private final MooringClient client;
  private final StepExecutor steps;

  /**
   * The caller's session, or null to use the shared session. If the shared session ends before the
   * key is created, the claim switches to its replacement.
   */
  private final @Nullable Session explicitSession;

  private final String prefix;
  private final int permits;
  private final String value;
  private final Consumer<Session.State> sessionListener = this::onSessionChanged;

  /** Completes with the hold, or empty if the wait timed out. */
  private final CompletableFuture<Optional<Hold>> outcome = new CompletableFuture<>();

  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final CompletableFuture<Void> leftQueue = new CompletableFuture<>();

  private volatile State state = State.PREPARING;
  private volatile @Nullable Session session;

  /**
   * Set on the releasing thread, so that the owner sees the hold end immediately rather than when
   * {@link #leave} runs.
   */
  private volatile boolean released;

  private String key = "";
  private long token;
  private boolean joinMayArriveLate;
  private boolean timedOut;
  private boolean ownKeyExists;
  private StepExecutor.@Nullable StepWatch ownKeyWatch;
  private StepExecutor.@Nullable StepWatch keysAheadWatch;

  Claim(
      MooringClient client,
      @Nullable Session explicitSession,
      String name,
      int permits,
      String value) {
    this.client = client;
    this.steps = new StepExecutor(client.transport());
    this.explicitSession = explicitSession;
    this.prefix = name + "/";
    this.permits = permits;
    this.value = value;
  }

  static String checkName(String name) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("the lock or election name must not be empty");
    }
    return checkText(name);
  }

  /**
   * Validates text eagerly, because an exception thrown later in a step would never reach the
   * caller.
   */
  static String checkText(String text) {
    var _ = Bytes.utf8(text);
    return text;
  }

  /** Joins the queue and waits for as long as the session lasts. */
  CompletableFuture<Hold> await() {
    return start(Optional::orElseThrow);
  }

  /** Joins the queue and waits for at most the given time. */
  CompletableFuture<Optional<Hold>> await(Duration wait) {
    long waitNs = TimeUnit.NANOSECONDS.convert(wait);
    long responseTimeoutNs = Math.max(waitNs, client.transport().timeout().toNanos());
    steps.after(waitNs, outcome, this::onWaitTimeout);
    steps.after(responseTimeoutNs, outcome, this::onResponseTimeout);
    return start(Function.identity());
  }

  boolean isHeld() {
    Session claimSession = session;
    return state == State.HELD
        && !released
        && claimSession != null
        && !claimSession.state().isFinal();
  }

  CompletableFuture<Void> ended() {
    return client.transport().publish(ended);
  }

  /**
   * Returns whether the caller supplied a session that has ended, so that no new claim on it can
   * succeed.
   */
  boolean isOnEndedSession() {
    return explicitSession != null && explicitSession.state().isFinal();
  }

  /** Tells the owner that the hold has ended, but keeps the key until {@link #release}. */
  void endHold() {
    released = true;
    ended.complete(null);
  }

  CompletableFuture<Void> release() {
    abandon();
    return client.transport().publish(leftQueue);
  }

  private void abandon() {
    released = true;
    steps.run(() -> {
      leave();
      outcome.cancel(false);
    });
  }

  private <T> CompletableFuture<T> start(Function<Optional<Hold>, T> convert) {
    steps.then(
        explicitSession != null
            ? CompletableFuture.completedFuture(explicitSession)
            : client.session(),
        this::begin,
        this::fail);
    return steps.toCallerFuture(outcome.thenApply(convert), this::abandon);
  }

  private void begin(Session claimSession) {
    if (state == State.PREPARING) {
      session = claimSession;
      // The server's expiry guard recognizes a lock key by the lease ID at its end.
      key = prefix + SEQUENCE.incrementAndGet() + "/" + Long.toHexString(claimSession.leaseId());
      claimSession.addListener(sessionListener);
      join(claimSession);
    }
  }

  private void join(Session claimSession) {
    if (state != State.PREPARING) {
      return;
    }
    Get newest = newestKeys(Get.prefix(prefix), permits + 1L);
    Get own = Get.key(key).keysOnly();
    Put put = Put.of(key, value).withLease(claimSession.leaseId());
    Txn join = Txn.when(Compare.absent(key)).then(put, newest).otherwise(own);
    state = State.JOINING;
    steps.then(
        client.transport().call(join.call().failIfUnresponsive().onBehalfOf(ended)),
        done -> {
          if (!advanceAfterJoin(State.QUEUED)) {
            return;
          }
          if (done.succeeded()) {
            List<KeyValue> keys = done.result(newest).keyValues();
            onJoined(done.revision());
            grantOrWait(keys.subList(1, keys.size()), done.revision());
          } else {
            onJoined(done.result(own).first().orElseThrow().createRevision());
            checkPosition();
          }
        },
        error -> {
          joinMayArriveLate |= error.reason() == Reason.OUTCOME_UNKNOWN;
          if (!advanceAfterJoin(State.PREPARING)) {
            return;
          }
          if (error.reason() == Reason.NOT_FOUND) {
            onLeaseNotFound(claimSession);
          } else {
            retryOrFail(error, () -> join(claimSession));
          }
        });
  }

  /** Handles a join that found the lease missing before any renewal did. */
  private void onLeaseNotFound(Session claimSession) {
    claimSession.markLost();
    if (explicitSession == null) {
      claimSession.removeListener(sessionListener);
      session = null;
      joinMayArriveLate = false;
      steps.then(client.session(), this::begin, this::fail);
    } else {
      checkSession();
    }
  }

  /**
   * Moves to {@code next} unless the claim has left in the meantime. Returns whether the claim is
   * still active.
   */
  private boolean advanceAfterJoin(State next) {
    if (state == State.WITHDRAWING) {
      end();
      return false;
    }
    state = next;
    return true;
  }

  private void onJoined(long createRevision) {
    token = createRevision;
    watchOwnKey();
  }

  private void watchOwnKey() {
    if (!state.hasLeft()) {
      ownKeyExists = false;
      ownKeyWatch =
          steps.watch(
              client,
              Watch.key(key).withListing(),
              this::onOwnKeyChanged,
              this::onOwnKeyWatchFailed);
    }
  }

  /**
   * A failed watch says nothing about the key, so the claim remains valid for as long as its
   * session does.
   */
  private void onOwnKeyWatchFailed(MooringException error) {
    if (error.reason() == Reason.CLOSED) {
      fail(error);
    } else {
      steps.retry(this::watchOwnKey);
    }
  }

  private void onOwnKeyChanged(WatchUpdate update) {
    // A listing contains only the changes since the last update. If the first listing is empty, the
    // key is absent.
    for (WatchEvent event : update.events()) {
      ownKeyExists = event.keyValue().createRevision() == token;
    }
    if (!ownKeyExists) {
      onKeyDeleted();
    }
  }

  /** Reads the keys immediately ahead in the queue, provided that this claim's key still exists. */
  private void checkPosition() {
    if (state != State.QUEUED) {
      return;
    }
    Get ahead = newestKeys(Get.prefix(prefix).createdBetween(0, token - 1), permits);
    steps.then(
        client.execute(Txn.when(Compare.createRevision(key).isEqualTo(token)).then(ahead)),
        done -> {
          if (done.succeeded()) {
            grantOrWait(done.result(ahead).keyValues(), done.revision());
          } else {
            onKeyDeleted();
          }
        },
        error -> retryOrFail(error, this::checkPosition));
  }

  private static Get newestKeys(Get keys, long count) {
    return keys.descending(Get.Sort.CREATE_REVISION).limit(count).keysOnly();
  }

  private void grantOrWait(List<KeyValue> ahead, long revision) {
    checkSession();
    if (state != State.QUEUED) {
      return;
    }
    if (ahead.size() < permits) {
      state = State.HELD;
      outcome.complete(Optional.of(new Hold(client, this, key, token)));
    } else if (timedOut) {
      giveUp();
    } else {
      watchKeysAhead(ahead, revision);
    }
  }

  private void watchKeysAhead(List<KeyValue> ahead, long revision) {
    Set<Bytes> keys = ahead.stream().map(KeyValue::key).collect(Collectors.toSet());
    Watch watch = permits == 1 ? Watch.of(KeyRange.key(ahead.get(0).key())) : Watch.prefix(prefix);
    keysAheadWatch =
        steps.watch(
            client,
            watch.fromRevision(revision + 1),
            update -> {
              if (update.events().stream()
                  .anyMatch(it -> it.type() == WatchEvent.Type.DELETE && keys.contains(it.key()))) {
                recheckPosition();
              }
            },
            error -> {
              if (error.reason() == Reason.COMPACTED || error.reason() == Reason.LIMIT_EXCEEDED) {
                recheckPosition();
              } else {
                fail(error);
              }
            });
    // If the watch never starts, poll instead. A claim that missed its turn would block everyone
    // behind it.
    keysAheadWatch.onStartTimeout(this::recheckPosition);
  }

  private void recheckPosition() {
    if (keysAheadWatch != null) {
      keysAheadWatch.close();
    }
    checkPosition();
  }

  private void onWaitTimeout() {
    timedOut = true;
    // A claim always gets one attempt, so don't give up before the first response.
    if (state == State.QUEUED && keysAheadWatch != null) {
      giveUp();
    }
  }

  private void onResponseTimeout() {
    onWaitTimeout();
    if (state != State.HELD && !state.hasLeft()) {
      fail(
          new MooringException(
              Reason.UNAVAILABLE, "no member responded to the request for " + prefix));
    }
  }

  /**
   * Reports the timeout only after the delete, so that the caller's next attempt does not queue
   * behind this key.
   */
  private void giveUp() {
    leave();
    steps.then(
        leftQueue, done -> outcome.complete(Optional.empty()), outcome::completeExceptionally);
    steps.after(DELETE_GRACE_NS, outcome, () -> outcome.complete(Optional.empty()));
  }

  private void onSessionChanged(Session.State sessionState) {
    if (sessionState.isFinal()) {
      steps.run(this::checkSession);
    }
  }

  private void checkSession() {
    Session claimSession = session;
    if (claimSession != null && claimSession.state().isFinal()) {
      fail(
          client.transport().isClosing()
              ? new MooringException(Reason.CLOSED, "the client is closed")
              : new MooringException(Reason.SESSION_LOST, "the session for " + key + " has ended"));
    }
  }

  private void onKeyDeleted() {
    fail(new MooringException(Reason.SESSION_LOST, key + " was deleted or its lease expired"));
  }

  private void retryOrFail(MooringException error, Runnable retryAction) {
    if (StepExecutor.isTransient(error)) {
      steps.retry(retryAction);
    } else {
      fail(error);
    }
  }

  private void fail(MooringException error) {
    if (!state.hasLeft()) {
      leave();
      outcome.completeExceptionally(error);
    }
  }

  private void leave() {
    if (state.hasLeft()) {
      return;
    }
    if (ownKeyWatch != null) {
      ownKeyWatch.close();
    }
    if (keysAheadWatch != null) {
      keysAheadWatch.close();
    }
    Session claimSession = session;
    if (claimSession != null) {
      claimSession.removeListener(sessionListener);
    }
    steps.after(client.transport().timeout().toNanos(), leftQueue, () -> leftQueue.complete(null));
    if (state == State.JOINING) {
      state = State.WITHDRAWING;
    } else {
      end();
    }
    ended.complete(null);
  }

  private void end() {
    state = State.ENDED;
    delete();
  }

  private void delete() {
    Session claimSession = session;
    // The keys of a session that has ended are deleted along with its lease.
    if (claimSession == null || claimSession.state().isFinal()) {
      leftQueue.complete(null);
      return;
    }
    steps.then(
        client.executeFailIfUnresponsive(Delete.key(key)),
        done -> {
          if (joinMayArriveLate) {
            client.latePuts().deleteIfRecreated(key, claimSession);
          }
          leftQueue.complete(null);
        },
        error -> {
          if (StepExecutor.isTransient(error)) {
            steps.retry(this::delete);
            return;
          }
          if (token != 0 && error.reason() != Reason.CLOSED) {
            StepExecutor.warn(
                "cannot delete " + key + "; it will remain until its session ends", error);
          }
          leftQueue.complete(null);
        });
  }
}

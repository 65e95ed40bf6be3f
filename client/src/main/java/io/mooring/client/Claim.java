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
 * One place in the queue of a lock, a semaphore or an election, from the request to the release.
 *
 * <p>The queue is etcd's: each claim is a key below {@code name/}, ordered by create revision. A
 * claim is granted once fewer keys than there are permits are older than its own. Keys only ever
 * join after it, so that stays true for as long as its key exists.
 *
 * <ol>
 *   <li><b>Join.</b> One transaction creates the key unless it exists, and reads the keys just
 *       ahead. It can be repeated after a lost response, because no other claim has this key.
 *   <li><b>Wait.</b> One of the {@code permits} keys just ahead must go before this claim can be
 *       granted, so only their deletes make it look again. A release wakes no herd.
 *   <li><b>Hold.</b> The session and a watch of the own key tell when the claim is lost.
 *   <li><b>Leave.</b> The key is deleted, however the claim ends.
 * </ol>
 *
 * <pre>
 *   PREPARING     has a session, or its backoff has passed     JOINING
 *   JOINING       the key exists                               QUEUED
 *                 no answer, or the shared session has ended   PREPARING
 *                 leaves                                       WITHDRAWING
 *   QUEUED        fewer keys than permits are ahead            HELD
 *   WITHDRAWING   the join has returned                        ENDED
 *   any other     leaves                                       ENDED
 * </pre>
 *
 * A claim leaves when it is released or cancelled, its wait runs out, a call is refused, or its
 * session or key is gone. On entering {@code ENDED} it deletes its key.
 *
 * <p>All fields that are not volatile belong to {@link #steps}.
 */
final class Claim {

  /** Tells the claims of one session apart, which etcd's key of the lease alone would not. */
  private static final AtomicLong SEQUENCE = new AtomicLong();

  /** How much longer than its wait a request that gives up may take, to delete its key first. */
  private static final long DELETE_PATIENCE_NS = TimeUnit.SECONDS.toNanos(1);

  private enum State {
    PREPARING,
    JOINING,
    QUEUED,
    HELD,
    /** The delete waits for the join, which it could otherwise overtake. */
    WITHDRAWING,
    ENDED;

    boolean hasLeft() {
      return this == WITHDRAWING || this == ENDED;
    }
  }

  private final MooringClient client;
  private final Steps steps;

  /** Null for the shared session, which is replaced if it ends before the key exists. */
  private final @Nullable Session given;

  private final String prefix;
  private final int permits;
  private final String value;
  private final Consumer<Session.State> sessionListener = this::sessionChanged;

  /** The hold, or nothing if the wait has run out. */
  private final CompletableFuture<Optional<Hold>> outcome = new CompletableFuture<>();

  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final CompletableFuture<Void> left = new CompletableFuture<>();

  private volatile State state = State.PREPARING;
  private volatile @Nullable Session session;

  /** Ends the hold for its owner at once, ahead of the step that leaves. */
  private volatile boolean released;

  private String key = "";
  private long token;
  private boolean joinMayArriveLate;
  private boolean outOfTime;
  private boolean ownKeyExists;
  private Steps.@Nullable Watching ownKey;
  private Steps.@Nullable Watching keysAhead;

  Claim(MooringClient client, @Nullable Session given, String name, int permits, String value) {
    this.client = client;
    this.steps = new Steps(client.transport());
    this.given = given;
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

  /** Throws now what would otherwise be thrown in a step, where no caller hears of it. */
  static String checkText(String text) {
    var unused = Bytes.utf8(text);
    return text;
  }

  /** Joins the queue, and waits for as long as the session lasts. */
  CompletableFuture<Hold> await() {
    return start(Optional::orElseThrow);
  }

  /** Joins the queue, and waits for a limited time. */
  CompletableFuture<Optional<Hold>> await(Duration wait) {
    long waitNs = TimeUnit.NANOSECONDS.convert(wait);
    long limitNs = Math.max(waitNs, client.transport().timeout().toNanos());
    steps.after(waitNs, outcome, this::waitRanOut);
    steps.after(limitNs, outcome, this::answerIsOverdue);
    return start(Function.identity());
  }

  boolean isHeld() {
    Session on = session;
    return state == State.HELD && !released && on != null && !on.state().isFinal();
  }

  CompletableFuture<Void> ended() {
    return client.transport().publish(ended);
  }

  /** Whether it was given a session that has ended, on which no further claim can succeed. */
  boolean isOnEndedSession() {
    return given != null && given.state().isFinal();
  }

  /** Tells the owner that the hold has ended, but keeps the key until {@link #release}. */
  void endHold() {
    released = true;
    ended.complete(null);
  }

  CompletableFuture<Void> release() {
    abandon();
    return client.transport().publish(left);
  }

  private void abandon() {
    released = true;
    steps.run(
        () -> {
          leave();
          outcome.cancel(false);
        });
  }

  private <T> CompletableFuture<T> start(Function<Optional<Hold>, T> convert) {
    steps.then(
        given != null ? CompletableFuture.completedFuture(given) : client.session(),
        this::begin,
        this::fail);
    return steps.handOver(outcome.thenApply(convert), this::abandon);
  }

  private void begin(Session on) {
    if (state == State.PREPARING) {
      session = on;
      // The server's expiry guard knows the key of a lock by the lease at its end.
      key = prefix + SEQUENCE.incrementAndGet() + "/" + Long.toHexString(on.leaseId());
      on.addListener(sessionListener);
      join(on);
    }
  }

  private void join(Session on) {
    if (state != State.PREPARING) {
      return;
    }
    Get newest = youngest(Get.prefix(prefix), permits + 1L);
    Get own = Get.key(key).keysOnly();
    Put put = Put.of(key, value).withLease(on.leaseId());
    Txn join = Txn.when(Compare.absent(key)).then(put, newest).otherwise(own);
    state = State.JOINING;
    steps.then(
        client.transport().call(join.call().impatient().onBehalfOf(ended)),
        done -> {
          if (!joinReturned(State.QUEUED)) {
            return;
          }
          if (done.succeeded()) {
            List<KeyValue> keys = done.result(newest).keyValues();
            joined(done.revision());
            decide(keys.subList(1, keys.size()), done.revision());
          } else {
            joined(done.result(own).first().orElseThrow().createRevision());
            look();
          }
        },
        error -> {
          joinMayArriveLate |= error.reason() == Reason.OUTCOME_UNKNOWN;
          if (!joinReturned(State.PREPARING)) {
            return;
          }
          if (error.reason() == Reason.NOT_FOUND) {
            leaseIsGone(on);
          } else {
            retryOrFail(error, () -> join(on));
          }
        });
  }

  /** The lease has ended, and no renewal has found that out yet. */
  private void leaseIsGone(Session on) {
    on.markLost();
    if (given == null) {
      on.removeListener(sessionListener);
      session = null;
      joinMayArriveLate = false;
      steps.then(client.session(), this::begin, this::fail);
    } else {
      checkSession();
    }
  }

  /** Enters the next state, unless the claim has left meanwhile. Returns whether it goes on. */
  private boolean joinReturned(State next) {
    if (state == State.WITHDRAWING) {
      end();
      return false;
    }
    state = next;
    return true;
  }

  private void joined(long createRevision) {
    token = createRevision;
    watchOwnKey();
  }

  private void watchOwnKey() {
    if (!state.hasLeft()) {
      ownKeyExists = false;
      ownKey =
          steps.watch(client, Watch.key(key).withListing(), this::ownKeyChanged, this::watchFailed);
    }
  }

  /** A failed watch says nothing about the key, so the claim stays for as long as its session. */
  private void watchFailed(MooringException error) {
    if (error.reason() == Reason.CLOSED) {
      fail(error);
    } else {
      steps.retry(this::watchOwnKey);
    }
  }

  private void ownKeyChanged(WatchUpdate update) {
    // An empty listing means that nothing has changed, which for the first one means no key.
    for (WatchEvent event : update.events()) {
      ownKeyExists = event.keyValue().createRevision() == token;
    }
    if (!ownKeyExists) {
      keyIsGone();
    }
  }

  /** Reads the keys just ahead, if the own one still exists. */
  private void look() {
    if (state != State.QUEUED) {
      return;
    }
    Get ahead = youngest(Get.prefix(prefix).createdBetween(0, token - 1), permits);
    steps.then(
        client.execute(Txn.when(Compare.createRevision(key).isEqualTo(token)).then(ahead)),
        done -> {
          if (done.succeeded()) {
            decide(done.result(ahead).keyValues(), done.revision());
          } else {
            keyIsGone();
          }
        },
        error -> retryOrFail(error, this::look));
  }

  private static Get youngest(Get keys, long count) {
    return keys.descending(Get.Sort.CREATE_REVISION).limit(count).keysOnly();
  }

  private void decide(List<KeyValue> ahead, long revision) {
    checkSession();
    if (state != State.QUEUED) {
      return;
    }
    if (ahead.size() < permits) {
      state = State.HELD;
      outcome.complete(Optional.of(new Hold(client, this, key, token)));
    } else if (outOfTime) {
      giveUp();
    } else {
      awaitDelete(ahead, revision);
    }
  }

  private void awaitDelete(List<KeyValue> ahead, long revision) {
    Set<Bytes> keys = ahead.stream().map(KeyValue::key).collect(Collectors.toSet());
    Watch watch = permits == 1 ? Watch.of(KeyRange.key(ahead.get(0).key())) : Watch.prefix(prefix);
    keysAhead =
        steps.watch(
            client,
            watch.fromRevision(revision + 1),
            update -> {
              if (update.events().stream()
                  .anyMatch(it -> it.type() == WatchEvent.Type.DELETE && keys.contains(it.key()))) {
                wake();
              }
            },
            error -> {
              if (error.reason() == Reason.COMPACTED || error.reason() == Reason.LIMIT_EXCEEDED) {
                wake();
              } else {
                fail(error);
              }
            });
    // A claim that gets no watcher must still take its turn, or all behind it would wait too.
    keysAhead.unlessStarted(this::wake);
  }

  private void wake() {
    if (keysAhead != null) {
      keysAhead.close();
    }
    look();
  }

  private void waitRanOut() {
    outOfTime = true;
    // Before the first answer, the claim has not had its one chance yet.
    if (state == State.QUEUED && keysAhead != null) {
      giveUp();
    }
  }

  private void answerIsOverdue() {
    waitRanOut();
    if (state != State.HELD && !state.hasLeft()) {
      fail(
          new MooringException(
              Reason.UNAVAILABLE, "no member responded to the request for " + prefix));
    }
  }

  /** Reports only after the delete, so that the caller's next attempt does not meet this key. */
  private void giveUp() {
    leave();
    steps.then(left, done -> outcome.complete(Optional.empty()), outcome::completeExceptionally);
    steps.after(DELETE_PATIENCE_NS, outcome, () -> outcome.complete(Optional.empty()));
  }

  private void sessionChanged(Session.State now) {
    if (now.isFinal()) {
      steps.run(this::checkSession);
    }
  }

  private void checkSession() {
    Session on = session;
    if (on != null && on.state().isFinal()) {
      fail(
          client.transport().isClosing()
              ? new MooringException(Reason.CLOSED, "the client is closed")
              : new MooringException(Reason.SESSION_LOST, "the session for " + key + " has ended"));
    }
  }

  private void keyIsGone() {
    fail(new MooringException(Reason.SESSION_LOST, key + " was deleted or its lease expired"));
  }

  private void retryOrFail(MooringException error, Runnable again) {
    if (Steps.isTransient(error)) {
      steps.retry(again);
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
    if (ownKey != null) {
      ownKey.close();
    }
    if (keysAhead != null) {
      keysAhead.close();
    }
    Session on = session;
    if (on != null) {
      on.removeListener(sessionListener);
    }
    steps.after(client.transport().timeout().toNanos(), left, () -> left.complete(null));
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
    Session on = session;
    // The keys of a session that has ended go with its lease.
    if (on == null || on.state().isFinal()) {
      left.complete(null);
      return;
    }
    steps.then(
        client.attempt(Delete.key(key)),
        done -> {
          if (joinMayArriveLate) {
            client.latePuts().undo(key, on);
          }
          left.complete(null);
        },
        error -> {
          if (Steps.isTransient(error)) {
            steps.retry(this::delete);
            return;
          }
          if (token != 0 && error.reason() != Reason.CLOSED) {
            Steps.warn("cannot delete " + key + "; it will remain until its session ends", error);
          }
          left.complete(null);
        });
  }
}

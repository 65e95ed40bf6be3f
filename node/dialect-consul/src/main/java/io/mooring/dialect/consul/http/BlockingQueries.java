package io.mooring.dialect.consul.http;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Implements Consul's blocking queries: a read waits until its result differs from the one that the
 * client already has.
 *
 * <p>The client sends the index of its last result, and relies on this contract:
 *
 * <ol>
 *   <li>If the client sends no index, or the current result has a greater one, the response is
 *       immediate.
 *   <li>A changed result always has a greater index than the client's. Go watches and
 *       consul-template ignore a response with an equal index, and would miss the change.
 *   <li>When the wait times out, the response is the full result with the client's index. Spring
 *       refreshes an application whenever the index changes, even if it decreases.
 *   <li>A member that has not reached the client's index does not return its older state until the
 *       wait times out. It then sends its own index, and the client starts over.
 *   <li>A response with no change is allowed at any time. With {@code ?consistent}, it comes from a
 *       fresh read, and may be that read's error.
 *   <li>Only {@code ?stale} queries keep waiting on a member that has lost the leader or is
 *       lagging. A blocking query is a lock holder's only way to learn that it has lost the lock,
 *       and such a member would never see the loss. Other waits end long before the shortest
 *       session can expire, with a "no leader" error or, for service queries in the default mode,
 *       with the last known list.
 * </ol>
 *
 * <p>Requests with the same selection, user and mode share a <i>topic</i>, which performs one read
 * for all of them and keeps one copy of the result. A topic exists as long as it has waiters.
 *
 * <pre>
 *   state     event                                  next state
 *   IDLE      the source reports a change            READING
 *   READING   the read covers all reported changes   IDLE
 *   READING   a change was reported meanwhile        PAUSING
 *   PAUSING   the pause ends                         READING
 *   any       the read or the subscription fails     all waiters are released
 *   any       the last waiter leaves                 CLOSED
 * </pre>
 *
 * <p>Each client event loop has its own instance, which is confined to that loop.
 */
public final class BlockingQueries {

  /**
   * Between consecutive reads, a topic pauses for this multiple of the read's duration, so it uses
   * at most a third of a thread.
   */
  private static final int PAUSE_FACTOR = 2;

  /**
   * The minimum time that a query waits on a leaderless member before it gets the last known
   * result. A client sends its next query immediately, so an earlier response would make it spin.
   */
  private static final long MIN_LEADERLESS_WAIT_NS = TimeUnit.SECONDS.toNanos(3);

  private static final long LEADER_CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The member state and event loop services that blocking queries depend on. */
  interface Member {
    long nowNs();

    /** Schedules a task, and returns an action that cancels it. */
    Runnable timer(long delayNs, Runnable task);

    /** Returns the member's applied revision. */
    long revision();

    /**
     * Returns whether the member is lagging, or has been without a leader for longer than an
     * election takes.
     */
    boolean isLeaderlessOrLagging();
  }

  /** The data that a query selects. */
  public interface Source {
    /** Reads the current result with the user's current permissions. May throw. */
    Future<IndexedResult> read();

    /**
     * Subscribes to changes after the revision that may affect the result. Returns an action that
     * unsubscribes.
     */
    Runnable subscribe(long afterRevision, Subscriber subscriber);

    /**
     * Returns whether a greater index alone counts as a change, as it does for KV reads. It does
     * not for an instance list, whose index also increases for instances that the query does not
     * select.
     */
    boolean hasExactIndex();

    /** Returns whether a read in the default mode fails without a leader. */
    boolean needsLeader();
  }

  /**
   * Receives notifications from a {@link Source}. Never called from within {@link
   * Source#subscribe}.
   */
  public interface Subscriber {
    /**
     * Signals that the result may have changed. A read at or after the revision includes the
     * change.
     */
    void onChange(long revision);

    /** Signals that no more changes will be reported. */
    void onEnd();
  }

  /**
   * The parameters of a blocking query.
   *
   * @param topic equal for two requests only if they select the same data for the same user
   * @param index the index of the client's last result
   */
  record Request(String topic, ReadMode mode, long index, long waitNs) {}

  private record TopicKey(String topic, ReadMode mode) {}

  private enum State {
    IDLE,
    READING,
    PAUSING,
    CLOSED
  }

  private final Member member;
  private final Map<TopicKey, Topic> topics = new HashMap<>();

  /**
   * All waiters except {@code ?stale} ones. While there are any, a timer checks for loss of the
   * leader.
   */
  private final Set<Waiter> leaderDependentWaiters = new LinkedHashSet<>();

  private boolean leaderCheckScheduled;
  private boolean closed;

  BlockingQueries(Member member) {
    this.member = member;
  }

  /**
   * Returns whether the request must wait instead of receiving {@code first} immediately. {@code
   * clientIndex} is 0 if the client sent none.
   */
  boolean mustWait(long clientIndex, IndexedResult first) {
    return !closed && clientIndex != 0 && first.index() <= clientIndex;
  }

  /**
   * Registers a request that {@link #mustWait}.
   *
   * @param first the result of the request's initial read
   */
  Waiter add(Request request, IndexedResult first, Source source) {
    Topic topic =
        topics.computeIfAbsent(
            new TopicKey(request.topic(), request.mode()), key -> new Topic(key, source, first));
    Waiter waiter = new Waiter(topic, request, first.revision());
    if (request.mode() != ReadMode.STALE) {
      leaderDependentWaiters.add(waiter);
      scheduleLeaderCheck();
    }
    topic.add(waiter, first);
    return waiter;
  }

  private void scheduleLeaderCheck() {
    if (!leaderCheckScheduled && !leaderDependentWaiters.isEmpty()) {
      leaderCheckScheduled = true;
      member.timer(LEADER_CHECK_INTERVAL_NS, this::checkLeader);
    }
  }

  private void checkLeader() {
    leaderCheckScheduled = false;
    if (member.isLeaderlessOrLagging()) {
      List.copyOf(leaderDependentWaiters).forEach(Waiter::onLeaderLost);
    }
    scheduleLeaderCheck();
  }

  /** Responds to all waiting requests, and prevents new ones from waiting. */
  void close() {
    closed = true;
    List.copyOf(topics.values()).forEach(Topic::releaseAll);
  }

  /** A waiting request. */
  final class Waiter {
    private final Topic topic;
    private final ReadMode mode;
    private final long clientIndex;
    private final long startNs = member.nowNs();

    /**
     * The client already knows the state at this revision, so only a later one can count as a
     * change.
     */
    private final long knownRevision;

    /**
     * Whether the client's index was ahead of this member, in which case the member has not seen
     * the client's result.
     */
    private final boolean clientWasAhead;

    private final Promise<IndexedResult> response = Promise.promise();
    private final Runnable cancelTimeout;

    private Waiter(Topic topic, Request request, long firstRevision) {
      this.topic = topic;
      this.mode = request.mode();
      this.clientIndex = request.index();
      this.knownRevision = Math.max(firstRevision, clientIndex);
      this.clientWasAhead = clientIndex > firstRevision;
      this.cancelTimeout = member.timer(request.waitNs(), this::release);
    }

    /** Completes with the result and the index to send to the client. */
    Future<IndexedResult> whenReady() {
      return response.future();
    }

    /** Returns the topic's reply, which stays in memory while the request waits. */
    HttpReply sharedReply() {
      return topic.latest.reply();
    }

    /** Ends the wait because the client has disconnected. */
    void cancel() {
      if (unregister()) {
        response.fail(Exchange.error(Code.CANCELLED, "the client disconnected"));
      }
    }

    /** Ends the wait although no change is known, for example on timeout. */
    private void release() {
      if (!unregister()) {
        return;
      }
      // A streamed result needs a fresh read, because its tail is read at the result's revision,
      // which may have been compacted by now.
      if (mode == ReadMode.CONSISTENT || topic.latest.tail() != null) {
        topic.readSource().map(this::withIndexAfterReread).onComplete(response);
      } else {
        response.complete(withUnchangedIndex(topic.latest));
      }
    }

    private void onLeaderLost() {
      if (mode == ReadMode.CONSISTENT || topic.source.needsLeader()) {
        if (unregister()) {
          response.fail(EtcdError.NO_LEADER.exception());
        }
      } else if (member.nowNs() - startNs >= MIN_LEADERLESS_WAIT_NS) {
        release();
      }
    }

    private IndexedResult withIndexAfterReread(IndexedResult result) {
      boolean changed = isChangeForClient(result, !result.hasSameContent(topic.latest));
      return changed ? withGreaterIndex(result) : withUnchangedIndex(result);
    }

    private IndexedResult withUnchangedIndex(IndexedResult result) {
      if (member.revision() < clientIndex) {
        return result;
      }
      return result.withIndex(Math.max(clientIndex, result.index()));
    }

    private boolean isChangeForClient(IndexedResult result, boolean contentChanged) {
      if (result.revision() <= knownRevision) {
        return false;
      }
      boolean indexAdvanced = topic.source.hasExactIndex() && result.index() > clientIndex;
      return contentChanged || indexAdvanced || clientWasAhead;
    }

    /**
     * Ensures that the index exceeds the client's. A delete may leave the index unchanged, but the
     * revision is always greater.
     */
    private IndexedResult withGreaterIndex(IndexedResult changed) {
      return changed.index() > clientIndex ? changed : changed.withIndex(changed.revision());
    }

    private void deliver(IndexedResult changed) {
      if (unregister()) {
        response.complete(withGreaterIndex(changed));
      }
    }

    /** Unregisters this waiter. Returns false if the wait had already ended. */
    private boolean unregister() {
      if (!topic.remove(this)) {
        return false;
      }
      leaderDependentWaiters.remove(this);
      cancelTimeout.run();
      return true;
    }
  }

  private final class Topic implements Subscriber {
    private final TopicKey key;
    private final Source source;
    private final Set<Waiter> waiters = new LinkedHashSet<>();
    private final Runnable unsubscribe;
    private State state = State.IDLE;

    /**
     * The most recent result. Every waiting client already has this content, unless it was ahead of
     * this member.
     */
    private IndexedResult latest;

    /** The revision of the latest reported change, which a stale read may not include yet. */
    private long reportedRevision;

    /** Whether a change was reported after the current read began. */
    private boolean changedDuringRead;

    Topic(TopicKey key, Source source, IndexedResult first) {
      this.key = key;
      this.source = source;
      this.latest = first;
      this.unsubscribe = source.subscribe(first.revision(), this);
    }

    /**
     * Adds a waiter. If its initial result is newer than the topic's, it may release the other
     * waiters; if the topic's is newer, it may release this one.
     */
    void add(Waiter waiter, IndexedResult first) {
      waiters.add(waiter);
      if (first.revision() > latest.revision()) {
        publish(first);
      } else if (waiter.isChangeForClient(latest, !latest.hasSameContent(first))) {
        waiter.deliver(latest);
      }
    }

    boolean remove(Waiter waiter) {
      boolean removed = waiters.remove(waiter);
      if (removed && waiters.isEmpty()) {
        state = State.CLOSED;
        topics.remove(key);
        unsubscribe.run();
      }
      return removed;
    }

    @Override
    public void onChange(long revision) {
      reportedRevision = Math.max(reportedRevision, revision);
      changedDuringRead = true;
      if (state == State.IDLE) {
        read();
      }
    }

    @Override
    public void onEnd() {
      releaseAll();
    }

    private void read() {
      state = State.READING;
      changedDuringRead = false;
      long startNs = member.nowNs();
      readSource()
          .onSuccess(result -> onRead(result, member.nowNs() - startNs))
          .onFailure(
              cause -> releaseAll()); // if the error persists, the client's next request gets it
    }

    Future<IndexedResult> readSource() {
      return Future.succeededFuture(source).compose(Source::read);
    }

    private void onRead(IndexedResult result, long elapsedNs) {
      if (result.revision() >= latest.revision()) {
        publish(result);
      }
      if (state == State.CLOSED) {
        return;
      }
      if (changedDuringRead || result.revision() < reportedRevision) {
        state = State.PAUSING;
        member.timer(PAUSE_FACTOR * elapsedNs, this::endPause);
      } else {
        state = State.IDLE;
      }
    }

    private void endPause() {
      if (state == State.PAUSING) {
        read();
      }
    }

    private void publish(IndexedResult result) {
      boolean contentChanged = !result.hasSameContent(latest);
      latest = contentChanged ? result : result.sharingReplyOf(latest);
      List<Waiter> due =
          waiters.stream()
              .filter(waiter -> waiter.isChangeForClient(result, contentChanged))
              .toList();
      due.forEach(waiter -> waiter.deliver(result));
    }

    void releaseAll() {
      List.copyOf(waiters).forEach(Waiter::release);
    }
  }
}

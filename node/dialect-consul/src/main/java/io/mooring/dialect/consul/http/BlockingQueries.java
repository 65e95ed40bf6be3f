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
 * Lets a read wait until its result differs from the one that the client has.
 *
 * <p>The client sends the index of its result, and relies on this contract:
 *
 * <ol>
 *   <li>Without an index, or if the result has a greater one, the answer comes at once.
 *   <li>A changed result always has a greater index than the client's. Go's watches and
 *       consul-template skip an answer with an equal index, so the change would be lost.
 *   <li>When the time is over, the answer is the whole result with the client's index. Spring
 *       refreshes an application whenever an index differs, even downwards.
 *   <li>A member that has not reached the client's index does not answer with its older state
 *       before the time is over. Then it sends its own index, and the client begins again.
 *   <li>An answer without a change is allowed at any time. With {@code ?consistent} it comes from a
 *       new read, and may be that read's error.
 *   <li>Only {@code ?stale} goes on waiting at a member that has lost the leader, or lags. The
 *       holder of a lock learns of its loss by nothing but this query, and such a member would
 *       never see the loss. The wait ends long before the shortest session can expire: with the
 *       error "no leader", or with the last list of services in the default mode.
 * </ol>
 *
 * <p>Requests that select the same, for the same user and in the same mode, share a <i>topic</i>,
 * which reads once for all of them and keeps one copy of the result. It exists while it has a
 * waiter.
 *
 * <pre>
 *   topic     event                                  next
 *   IDLE      its source reports a change            READING
 *   READING   the read has every reported change     IDLE
 *   READING   a change was reported meanwhile        PAUSING
 *   PAUSING   the pause is over                      READING
 *   any       the read or the subscription fails     all waiters are released
 *   any       the last waiter has left               CLOSED
 * </pre>
 *
 * <p>One for each client loop, and confined to it.
 */
public final class BlockingQueries {

  /** A topic pauses for this multiple of a read's time, so it uses a third of a thread at most. */
  private static final int PAUSE_FACTOR = 2;

  /** A client sends its next query immediately, so an earlier response would make it spin. */
  private static final long MIN_LEADERLESS_WAIT_NS = TimeUnit.SECONDS.toNanos(3);

  private static final long LEADER_CHECK_NS = TimeUnit.SECONDS.toNanos(1);

  /** What the queries need of their member and their loop. */
  interface Member {
    long nowNs();

    /** Runs a task after a delay, and returns what cancels it. */
    Runnable timer(long delayNs, Runnable task);

    /** Returns the revision that the member has applied. */
    long revision();

    /** Returns whether the member has had no leader for longer than an election takes, or lags. */
    boolean hasLostLeader();
  }

  /** The data that a query selects. */
  public interface Source {
    /** Reads the present result, with the permissions that the user has now. It may throw. */
    Future<Answer> read();

    /** Reports what may change the result after a revision, and returns what ends the reports. */
    Runnable subscribe(long afterRevision, Subscriber subscriber);

    /**
     * Returns whether a greater index is a change by itself, as in the KV. That of a list of
     * instances also rises with instances that the query does not select.
     */
    boolean hasExactIndex();

    /** Returns whether a read in the default mode fails without a leader. */
    boolean needsLeader();
  }

  /** Receives the reports of a {@link Source}, never during its call of subscribe. */
  public interface Subscriber {
    /** The result may have changed. A read has the change once it has reached the revision. */
    void onChange(long revision);

    /** No further change will be reported. */
    void onEnd();
  }

  /**
   * What a client asks for.
   *
   * @param topic equal for two requests only if they select the same for the same user
   * @param index that of the result which the client has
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

  /** The waiters that are not {@code ?stale}. A timer checks for the leader while there are any. */
  private final Set<Waiter> relyingOnLeader = new LinkedHashSet<>();

  private boolean checkingLeader;
  private boolean closed;

  BlockingQueries(Member member) {
    this.member = member;
  }

  /** Returns whether a client with an index, or 0, must wait, or else gets its first answer. */
  boolean mustWait(long clientIndex, Answer first) {
    return !closed && clientIndex != 0 && first.index() <= clientIndex;
  }

  /**
   * Begins the wait of a request that {@link #mustWait}.
   *
   * @param first what the request has read
   */
  Waiter add(Request request, Answer first, Source source) {
    Topic topic =
        topics.computeIfAbsent(
            new TopicKey(request.topic(), request.mode()), key -> new Topic(key, source, first));
    Waiter waiter = new Waiter(topic, request, first.revision());
    if (request.mode() != ReadMode.STALE) {
      relyingOnLeader.add(waiter);
      planLeaderCheck();
    }
    topic.add(waiter, first);
    return waiter;
  }

  private void planLeaderCheck() {
    if (!checkingLeader && !relyingOnLeader.isEmpty()) {
      checkingLeader = true;
      member.timer(LEADER_CHECK_NS, this::checkLeader);
    }
  }

  private void checkLeader() {
    checkingLeader = false;
    if (member.hasLostLeader()) {
      List.copyOf(relyingOnLeader).forEach(Waiter::onLeaderLost);
    }
    planLeaderCheck();
  }

  /** Answers all requests that wait, and lets no more wait. */
  void close() {
    closed = true;
    List.copyOf(topics.values()).forEach(Topic::releaseAll);
  }

  /** One request that waits. */
  final class Waiter {
    private final Topic topic;
    private final ReadMode mode;
    private final long clientIndex;
    private final long startNs = member.nowNs();

    /** The client knows this state, so only a later one can be news. */
    private final long knownRevision;

    /** Whether the client was ahead of this member, which thus never saw the client's result. */
    private final boolean clientWasAhead;

    private final Promise<Answer> answer = Promise.promise();
    private final Runnable cancelTimeout;

    private Waiter(Topic topic, Request request, long firstRevision) {
      this.topic = topic;
      this.mode = request.mode();
      this.clientIndex = request.index();
      this.knownRevision = Math.max(firstRevision, clientIndex);
      this.clientWasAhead = clientIndex > firstRevision;
      this.cancelTimeout = member.timer(request.waitNs(), this::release);
    }

    /** Completes with the result, and the index that the client is to get. */
    Future<Answer> answer() {
      return answer.future();
    }

    /** Returns the reply that stays in memory while it waits. */
    HttpReply sharedReply() {
      return topic.latest.reply();
    }

    /** Ends the wait of a client that has gone. */
    void cancel() {
      if (leave()) {
        answer.fail(Exchange.error(Code.CANCELLED, "the client disconnected"));
      }
    }

    /** Ends the wait without a known change, as when its time is over. */
    private void release() {
      if (!leave()) {
        return;
      }
      // The tail of a streamed result is read at its revision, which may be compacted by now.
      if (mode == ReadMode.CONSISTENT || topic.latest.tail() != null) {
        topic.readSource().map(this::withIndexAfterNewRead).onComplete(answer);
      } else {
        answer.complete(withUnchangedIndex(topic.latest));
      }
    }

    private void onLeaderLost() {
      if (mode == ReadMode.CONSISTENT || topic.source.needsLeader()) {
        if (leave()) {
          answer.fail(EtcdError.NO_LEADER.exception());
        }
      } else if (member.nowNs() - startNs >= MIN_LEADERLESS_WAIT_NS) {
        release();
      }
    }

    private Answer withIndexAfterNewRead(Answer result) {
      boolean news = isNews(result, !result.hasContentOf(topic.latest));
      return news ? withGreaterIndex(result) : withUnchangedIndex(result);
    }

    private Answer withUnchangedIndex(Answer result) {
      if (member.revision() < clientIndex) {
        return result;
      }
      return result.withIndex(Math.max(clientIndex, result.index()));
    }

    private boolean isNews(Answer result, boolean contentChanged) {
      if (result.revision() <= knownRevision) {
        return false;
      }
      boolean indexTells = topic.source.hasExactIndex() && result.index() > clientIndex;
      return contentChanged || indexTells || clientWasAhead;
    }

    /** A delete may leave the index where it was; the revision is greater in any case. */
    private Answer withGreaterIndex(Answer news) {
      return news.index() > clientIndex ? news : news.withIndex(news.revision());
    }

    private void deliver(Answer news) {
      if (leave()) {
        answer.complete(withGreaterIndex(news));
      }
    }

    /** Returns false if the wait had ended before. */
    private boolean leave() {
      if (!topic.remove(this)) {
        return false;
      }
      relyingOnLeader.remove(this);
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

    /** The newest result. Each waiter's client has its content, unless it was ahead. */
    private Answer latest;

    /** The revision of the newest reported change. A stale read may not have it yet. */
    private long reportedRevision;

    /** Whether a change was reported after the current read began. */
    private boolean reportedMeanwhile;

    Topic(TopicKey key, Source source, Answer first) {
      this.key = key;
      this.source = source;
      this.latest = first;
      this.unsubscribe = source.subscribe(first.revision(), this);
    }

    /** Of the waiter's first result and the topic's, the newer may be news for the other side. */
    void add(Waiter waiter, Answer first) {
      waiters.add(waiter);
      if (first.revision() > latest.revision()) {
        publish(first);
      } else if (waiter.isNews(latest, !latest.hasContentOf(first))) {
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
      reportedMeanwhile = true;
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
      reportedMeanwhile = false;
      long startNs = member.nowNs();
      readSource()
          .onSuccess(result -> onRead(result, member.nowNs() - startNs))
          .onFailure(cause -> releaseAll()); // the next request meets the error, if it lasts
    }

    Future<Answer> readSource() {
      return Future.succeededFuture(source).compose(Source::read);
    }

    private void onRead(Answer result, long tookNs) {
      if (result.revision() >= latest.revision()) {
        publish(result);
      }
      if (state == State.CLOSED) {
        return;
      }
      if (reportedMeanwhile || result.revision() < reportedRevision) {
        state = State.PAUSING;
        member.timer(PAUSE_FACTOR * tookNs, this::endPause);
      } else {
        state = State.IDLE;
      }
    }

    private void endPause() {
      if (state == State.PAUSING) {
        read();
      }
    }

    private void publish(Answer result) {
      boolean contentChanged = !result.hasContentOf(latest);
      latest = contentChanged ? result : result.sharingReplyOf(latest);
      List<Waiter> due =
          waiters.stream().filter(waiter -> waiter.isNews(result, contentChanged)).toList();
      due.forEach(waiter -> waiter.deliver(result));
    }

    void releaseAll() {
      List.copyOf(waiters).forEach(Waiter::release);
    }
  }
}

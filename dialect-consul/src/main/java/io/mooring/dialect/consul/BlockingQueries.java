package io.mooring.dialect.consul;

import io.mooring.api.error.EtcdError;
import io.mooring.api.mvccpb.Event;
import io.mooring.config.GoDuration;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.eventloop.Loop;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets reads with {@code ?index} wait for a change. Requests that select the same for the same user
 * share one topic, which is evaluated once for all of them. Confined to its loop.
 */
final class BlockingQueries {

  private static final long DEFAULT_WAIT_NS = TimeUnit.MINUTES.toNanos(5);
  private static final long MAX_WAIT_NS = TimeUnit.MINUTES.toNanos(10);

  /** Up to this part is added to a wait at random, so that clients do not return together. */
  private static final int JITTER_PART = 16;

  /** A topic that takes long to evaluate uses at most a third of a thread. */
  private static final int PAUSE_FACTOR = 2;

  /**
   * What a query depends on.
   *
   * @param user tells apart those who may see different results
   * @param evaluate reads the present result, with the permissions that the user has then
   * @param keys those whose changes count; null for any change of the catalogue
   */
  record Source(String user, Supplier<Future<Answer>> evaluate, @Nullable KeyRange keys) {

    static Source ofCatalogue(String user, Supplier<Future<Answer>> evaluate) {
      return new Source(user, evaluate, null);
    }
  }

  private final RegistryAccess registry;
  private final Loop loop;
  private final AtomicInteger waiting;
  private final Map<String, Topic> topics = new HashMap<>();
  private final SplittableRandom jitter;
  private volatile boolean hasTopics;
  private boolean closed;

  /** Takes the count of waiting queries that all loops of a member share. */
  BlockingQueries(RegistryAccess registry, AtomicInteger waiting) {
    this.registry = registry;
    this.loop = registry.loop();
    this.waiting = waiting;
    this.jitter = new SplittableRandom(loop.nowNs());
    registry.onChange(
        () -> hasTopics,
        () ->
            List.copyOf(topics.values()).stream()
                .filter(topic -> topic.source.keys == null)
                .forEach(Topic::changed));
  }

  /** Replies with a first answer, unless the request has that one already and wants to wait. */
  Future<HttpReply> reply(Call call, Answer first, Source source) {
    long index = call.unsigned("index");
    long waitNs = waitNs(call);
    if (index == 0 || Long.compareUnsigned(first.index(), index) > 0 || closed) {
      return Future.succeededFuture(withIndex(first, first.index()));
    }
    if (waiting.incrementAndGet() > registry.maxWaiting()) {
      waiting.decrementAndGet();
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    }
    String key =
        call.selector() + first.reply().status() + source.user; // the keys may depend on it
    Topic known = topics.get(key);
    Topic topic = known == null ? new Topic(key, source, first) : known;
    boolean same = first.reply().hasContentOf(topic.last.reply()); // then one copy serves all
    Answer kept = same ? new Answer(topic.last.reply(), first.index(), first.revision()) : first;
    Waiter waiter = new Waiter(topic, kept, index < 0 ? Long.MAX_VALUE : index, waitNs);
    topic.waiters.add(waiter);
    topic.joined.add(waiter);
    if (known == null) {
      topics.put(key, topic);
      hasTopics = true;
      topic.subscribe();
    } else {
      waiter.offer(topic.last);
    }
    call.exchange().hold(waiter::giveUp);
    return waiter.reply.future();
  }

  private long waitNs(Call call) {
    Long ns = call.text("wait").isEmpty() ? Long.valueOf(0) : GoDuration.parse(call.text("wait"));
    if (ns == null) {
      throw Exchange.invalid("Invalid wait time");
    }
    long waitNs = ns <= 0 ? DEFAULT_WAIT_NS : Math.min(ns, MAX_WAIT_NS);
    return waitNs + jitter.nextLong(waitNs / JITTER_PART + 1);
  }

  private HttpReply withIndex(Answer answer, long index) {
    Map<String, String> headers = new HashMap<>(answer.reply().headers());
    headers.put("X-Consul-Index", Long.toString(Math.max(1, index)));
    headers.put("X-Consul-KnownLeader", Boolean.toString(registry.leaderId() != 0));
    headers.put("X-Consul-LastContact", Long.toString(registry.leaderlessNs() / 1_000_000));
    return new HttpReply(answer.reply().status(), headers, answer.reply().body());
  }

  /** Answers all that wait, and lets no more wait. */
  void close() {
    closed = true;
    List.copyOf(topics.values()).forEach(Topic::release);
  }

  private final class Waiter {
    private final Topic topic;
    private final Answer first;
    private final long index;
    private final Promise<HttpReply> reply = Promise.promise();
    private final Loop.Timer timeout;

    Waiter(Topic topic, Answer first, long index, long waitNs) {
      this.topic = topic;
      this.first = first;
      this.index = index;
      this.timeout = loop.timer(waitNs, this::giveUp);
    }

    /** A change must come with a greater index, or clients skip it. */
    void offer(Answer answer) {
      if (answer.revision() <= Math.max(first.revision(), index)) {
        return;
      }
      boolean rose = answer.index() > index;
      // A member that lagged behind the client does not know what that has seen.
      boolean byIndex = topic.source.keys != null || first.revision() < index;
      if ((rose && byIndex) || !answer.reply().hasContentOf(first.reply())) {
        end(answer, rose ? answer.index() : answer.revision());
      }
    }

    /** The client keeps its index if this member has reached that, since a lower one is news. */
    void giveUp() {
      Answer answer = topic.last.revision() > first.revision() ? topic.last : first;
      end(answer, registry.revision() >= index ? Math.max(index, answer.index()) : answer.index());
    }

    private void end(Answer answer, long newIndex) {
      if (topic.waiters.remove(this)) {
        topic.joined.remove(this);
        waiting.decrementAndGet();
        timeout.cancel();
        if (topic.waiters.isEmpty()) {
          topic.close();
        }
        reply.complete(withIndex(answer, newIndex));
      }
    }
  }

  private final class Topic implements LocalClient.WatchListener {
    private final String key;
    private final Source source;
    private final Set<Waiter> waiters = new LinkedHashSet<>();

    /** Those that may know a newer state than the last answer. */
    private final Set<Waiter> joined = new HashSet<>();

    private Answer last;
    private LocalClient.@Nullable Watch watch;
    private boolean evaluating;
    private boolean changedMeanwhile;

    /** Of the newest event. A stale read may not have it yet. */
    private long eventRevision;

    Topic(String key, Source source, Answer first) {
      this.key = key;
      this.source = source;
      this.last = first;
    }

    void subscribe() {
      if (source.keys == null) {
        if (registry.view().revision() != last.revision()) {
          changed();
        }
        return;
      }
      registry
          .store()
          .watch(registry.registrar().asRoot(), source.keys, last.revision() + 1, this)
          .onFailure(cause -> release())
          .onSuccess(
              opened -> {
                watch = opened;
                if (waiters.isEmpty()) {
                  opened.close();
                }
              });
    }

    @Override
    public void onEvents(long revision, List<Event> events) {
      eventRevision = events.get(events.size() - 1).getKv().getModRevision();
      loop.execute(this::changed);
    }

    @Override
    public void onEnd(String refusal) {
      loop.execute(this::release);
    }

    void changed() {
      changedMeanwhile = evaluating;
      if (evaluating || waiters.isEmpty()) {
        return;
      }
      evaluating = true;
      long startNs = loop.nowNs();
      Future.succeededFuture(source)
          .compose(any -> source.evaluate.get())
          .onFailure(cause -> release())
          .onSuccess(answer -> evaluated(answer, loop.nowNs() - startNs));
    }

    private void evaluated(Answer answer, long tookNs) {
      boolean same =
          (source.keys == null || answer.index() == last.index())
              && answer.reply().hasContentOf(last.reply());
      last = answer;
      List.copyOf(same ? joined : waiters).forEach(waiter -> waiter.offer(answer));
      joined.removeIf(
          waiter ->
              waiter.first.revision() >= waiter.index
                  && waiter.first.revision() <= answer.revision());
      evaluating = changedMeanwhile || answer.revision() < eventRevision;
      if (evaluating) {
        loop.timer(
            PAUSE_FACTOR * tookNs,
            () -> {
              evaluating = false;
              changed();
            });
      }
    }

    /** An answer without a change is allowed; the next request meets the error, if it lasts. */
    void release() {
      List.copyOf(waiters).forEach(Waiter::giveUp);
    }

    void close() {
      topics.remove(key, this);
      hasTopics = !topics.isEmpty();
      if (watch != null) {
        watch.close();
      }
    }
  }
}

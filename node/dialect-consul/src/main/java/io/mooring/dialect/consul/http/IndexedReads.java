package io.mooring.dialect.consul.http;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.store.KeyWatch;
import io.mooring.catalogue.store.Keys;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.BlockingQueries.Source;
import io.mooring.dialect.consul.http.BlockingQueries.Subscriber;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Completes reads that return a Consul index: parses {@code ?index} and {@code ?wait}, connects
 * {@link BlockingQueries} to the catalog or the store, and adds Consul's response headers. Confined
 * to its event loop.
 */
public final class IndexedReads {

  private static final long DEFAULT_WAIT_NS = TimeUnit.MINUTES.toNanos(5);
  private static final long MAX_WAIT_NS = TimeUnit.MINUTES.toNanos(10);

  /**
   * Each wait is extended by random jitter of up to 1/16 of its length, so that clients do not all
   * return at the same time.
   */
  private static final int JITTER_DIVISOR = 16;

  /** Reports the changes that affect one query; see {@link Source#subscribe}. */
  @FunctionalInterface
  public interface Feed {
    Runnable subscribe(long afterRevision, Subscriber subscriber);
  }

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final BlockingQueries blocking;
  private final SplittableRandom jitter;

  public IndexedReads(RegistryAccess registry, DialectLoop loop) {
    this.registry = registry;
    this.loop = loop;
    this.blocking = new BlockingQueries(new MemberAdapter());
    this.jitter = new SplittableRandom(loop.nowNs());
    loop.onStop(blocking::close);
  }

  /** Returns the source for a catalog query. */
  public Source ofCatalogue(Feed feed, Supplier<Future<IndexedResult>> read) {
    return new FeedSource(feed, read, /* exactIndex= */ false, /* readsStore= */ false);
  }

  /** Like {@link #ofCatalogue}, for a query that returns whenever its index increases. */
  public Source ofCatalogueWithExactIndex(Feed feed, Supplier<Future<IndexedResult>> read) {
    return new FeedSource(feed, read, /* exactIndex= */ true, /* readsStore= */ false);
  }

  /** Returns the source for a query that reads the store. */
  public Source ofStore(Feed feed, Supplier<Future<IndexedResult>> read) {
    return new FeedSource(feed, read, /* exactIndex= */ true, /* readsStore= */ true);
  }

  /** Returns the source for a query whose result can change only when the watched keys do. */
  public Source ofKeys(Keys watched, Supplier<Future<IndexedResult>> read) {
    return ofStore((revision, subscriber) -> watch(watched, revision, subscriber), read);
  }

  /**
   * Throws if the request needs a leader and this member is leaderless or lagging. {@code consul
   * lock} retries a failed read several times before it stops its child process, so each attempt
   * must fail immediately.
   */
  public void requireLeader(ConsulRequest call) {
    if (call.mode() != ReadMode.STALE && registry.isLeaderlessOrLagging()) {
      throw EtcdError.NO_LEADER.exception();
    }
  }

  /**
   * Responds with the initial result, or waits for a change if the client's index shows that it
   * already has that result.
   */
  public Future<HttpReply> reply(ConsulRequest call, IndexedResult first, Source source) {
    return reply(call, "", first, source);
  }

  /**
   * Like the other overload, but adds {@code variant} to the key that identifies equal queries,
   * alongside the credentials and parameters.
   */
  public Future<HttpReply> reply(
      ConsulRequest call, String variant, IndexedResult first, Source source) {
    long index = call.clientIndex();
    long waitNs = waitNs(call);
    if (registry.revisionGaps().contains(index)) { // the client's result is from a lost history
      return Future.succeededFuture(toReply(call, first.withIndex(first.revision())));
    }
    if (!blocking.mustWait(index, first)) {
      return Future.succeededFuture(toReply(call, first));
    }
    // The topic key includes the status, because the keys that a source watches may depend on
    // whether anything was found. The key also includes the credentials, because a topic reads with
    // the credentials of its first query.
    String credentialsFingerprint = call.requester().fingerprint();
    String topic =
        JsonArray.of(call.selector(), credentialsFingerprint, variant, first.reply().status())
            .encode();
    BlockingQueries.Waiter waiter =
        blocking.add(new BlockingQueries.Request(topic, call.mode(), index, waitNs), first, source);
    try {
      call.exchange().park(call.namespace(), waiter.sharedReply(), waiter::cancel);
    } catch (EtcdException noMemory) {
      waiter.cancel();
      throw noMemory;
    }

    return waiter
        .whenReady()
        .map(result -> {
          // A stale query keeps waiting through a partition, during which the state ages.
          if (registry.leaderId() == 0 && call.exceedsMaxStale(registry.stateAgeNs())) {
            throw EtcdError.NO_LEADER.exception();
          }
          return toReply(call, result);
        });
  }

  private long waitNs(ConsulRequest call) {
    String wait = call.text("wait");
    Long requestedNs = Fields.parseDurationNs(wait.isEmpty() ? "0s" : wait);
    if (requestedNs == null) {
      throw Exchange.invalid("Invalid wait time");
    }
    long waitNs = requestedNs <= 0 ? DEFAULT_WAIT_NS : Math.min(requestedNs, MAX_WAIT_NS);
    return waitNs + jitter.nextLong(waitNs / JITTER_DIVISOR + 1);
  }

  /**
   * Adds Consul's index headers. Clients fail without them, even on a 404, and busy-loop if the
   * index is 0.
   */
  private HttpReply toReply(ConsulRequest call, IndexedResult response) {
    boolean knowsLeader = registry.leaderId() != 0;
    boolean isCurrent =
        knowsLeader && (call.mode() != ReadMode.STALE || registry.store().isLeader());
    // For an unknown age, this is the largest duration, which is also what Consul reports.
    long ageNs = isCurrent ? 0 : registry.stateAgeNs();
    return response
        .toReply()
        .with("X-Consul-Index", Long.toString(Math.max(1, response.index())))
        .with("X-Consul-KnownLeader", Boolean.toString(knowsLeader))
        .with("X-Consul-LastContact", Long.toString(TimeUnit.NANOSECONDS.toMillis(ageNs)));
  }

  /** Watches the keys as root, which is safe because each read checks the caller's permissions. */
  private Runnable watch(Keys watched, long afterRevision, Subscriber subscriber) {
    KeyWatch.Listener listener =
        new KeyWatch.Listener() {
          @Override
          public void onChanges(long revision, List<KeyWatch.Change> changes) {
            long newest = changes.getLast().revision();
            loop.execute(() -> subscriber.onChange(newest));
          }

          @Override
          public void onCanceled() {
            loop.execute(subscriber::onEnd);
          }
        };
    StoreAccess store = registry.store();
    Future<KeyWatch> opened =
        store
            .watch(store.root(), watched, afterRevision + 1, listener)
            .onFailure(cause -> listener.onCanceled());
    return () -> opened.onSuccess(KeyWatch::close);
  }

  private final class MemberAdapter implements BlockingQueries.Member {

    @Override
    public long nowNs() {
      return loop.nowNs();
    }

    @Override
    public Runnable timer(long delayNs, Runnable task) {
      return loop.timer(delayNs, task)::cancel;
    }

    @Override
    public long revision() {
      return registry.revision();
    }

    @Override
    public boolean isLeaderlessOrLagging() {
      return registry.isLeaderlessOrLagging();
    }
  }

  private final class FeedSource implements Source {
    private final Feed feed;
    private final Supplier<Future<IndexedResult>> read;
    private final boolean exactIndex;
    private final boolean readsStore;

    FeedSource(
        Feed feed, Supplier<Future<IndexedResult>> read, boolean exactIndex, boolean readsStore) {
      this.feed = feed;
      this.read = read;
      this.exactIndex = exactIndex;
      this.readsStore = readsStore;
    }

    @Override
    public Future<IndexedResult> read() {
      loop.countReread();
      return read.get();
    }

    @Override
    public boolean hasExactIndex() {
      return exactIndex;
    }

    @Override
    public boolean needsLeader() {
      return readsStore;
    }

    @Override
    public Runnable subscribe(long afterRevision, Subscriber subscriber) {
      return feed.subscribe(afterRevision, subscriber);
    }
  }
}

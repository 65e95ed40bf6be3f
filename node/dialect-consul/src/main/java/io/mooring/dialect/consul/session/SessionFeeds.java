package io.mooring.dialect.consul.session;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.KeyWatch;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.BlockingQueries.Subscriber;
import io.mooring.dialect.consul.http.IndexedReads.Feed;
import io.mooring.dialect.consul.kv.ConsulKeys;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Notifies blocking session queries of changes to their session, node or namespace. While any query
 * is waiting, a single watch follows all session records, and reads each one that is created or
 * deleted. Confined to its event loop.
 */
public final class SessionFeeds {

  /**
   * Maximum number of records to read per batch of changes, which amounts to 1 MiB of maximum-size
   * sessions. A larger batch wakes all queries.
   */
  private static final int MAX_READS_PER_BATCH = 256;

  private record SessionSubject(String id) {}

  private record NodeSubject(String namespace, String node) {}

  private record NamespaceSubject(String namespace) {}

  private final StoreAccess store;
  private final DialectLoop loop;
  private @Nullable Watch watch;

  public SessionFeeds(StoreAccess store, DialectLoop loop) {
    this.store = store;
    this.loop = loop;
  }

  Feed ofSession(String id) {
    return feedOf(new SessionSubject(id));
  }

  Feed ofNode(Namespace namespace, String node) {
    return feedOf(new NodeSubject(namespace.name(), node));
  }

  Feed ofNamespace(Namespace namespace) {
    return feedOf(new NamespaceSubject(namespace.name()));
  }

  private Feed feedOf(Object subject) {
    return (afterRevision, subscriber) -> {
      if (watch == null || watch.closed) {
        watch = new Watch(afterRevision);
      }
      return watch.add(subject, afterRevision, subscriber);
    };
  }

  private static Stream<Object> subjectsOf(ConsulSession session) {
    String namespace = session.owner().namespace();
    return Stream.of(
        new SessionSubject(session.id()),
        new NodeSubject(namespace, session.node()),
        new NamespaceSubject(namespace));
  }

  /**
   * The shared watch, which is open from the first subscription until the last subscriber leaves or
   * the store closes it.
   */
  private final class Watch implements KeyWatch.Listener {
    private final Map<Object, Set<Subscriber>> subscribers = new HashMap<>();
    private final Future<KeyWatch> opened;

    /** The latest revision seen. From now on, the watch reports only later changes. */
    private long seenRevision;

    private boolean closed;

    /**
     * Opens the watch as root, which is safe because each query's read checks the caller's
     * permissions.
     */
    Watch(long afterRevision) {
      this.seenRevision = afterRevision;
      this.opened =
          store
              .watch(store.root(), Keys.prefix(ConsulKeys.SESSIONS), afterRevision + 1, this)
              .onFailure(cause -> onCanceled());
    }

    Runnable add(Object subject, long afterRevision, Subscriber subscriber) {
      subscribers.computeIfAbsent(subject, any -> new LinkedHashSet<>()).add(subscriber);
      long missedRevision = seenRevision;
      if (missedRevision > afterRevision) {
        loop.execute(() -> subscriber.onChange(missedRevision));
      }
      return () -> remove(subject, subscriber);
    }

    private void remove(Object subject, Subscriber subscriber) {
      Set<Subscriber> others = subscribers.get(subject);
      if (others != null && others.remove(subscriber) && others.isEmpty()) {
        subscribers.remove(subject);
      }
      if (subscribers.isEmpty()) {
        closed = true;
        opened.onSuccess(KeyWatch::close);
      }
    }

    @Override
    public void onChanges(long revision, List<KeyWatch.Change> changes) {
      long newest = changes.getLast().revision();
      seenRevision = newest;
      loop.execute(() ->
          affectedSubjects(changes)
              .otherwise(unknown -> List.copyOf(subscribers.keySet()))
              .onSuccess(all -> subscribersOf(all).forEach(one -> one.onChange(newest))));
    }

    /**
     * Returns the subjects that the changes affect. A deleted record is read at the revision before
     * its deletion.
     */
    private Future<List<Object>> affectedSubjects(List<KeyWatch.Change> changes) {
      if (changes.size() > MAX_READS_PER_BATCH) {
        return Future.succeededFuture(List.copyOf(subscribers.keySet()));
      }
      List<Read> reads =
          changes.stream()
              .map(one -> Read.key(one.key()).atRevision(one.revision() - (one.deleted() ? 1 : 0)))
              .toList();
      return store
          .transactions()
          .read(store.root(), Consistency.LOCAL, reads)
          .map(found ->
              reads.stream()
                  .flatMap(read -> found.all(read).stream())
                  .flatMap(record -> subjectsOf(ConsulSession.of(record)))
                  .distinct()
                  .toList());
    }

    private List<Subscriber> subscribersOf(List<Object> subjects) {
      return subjects.stream()
          .flatMap(subject -> subscribers.getOrDefault(subject, Set.of()).stream())
          .toList();
    }

    @Override
    public void onCanceled() {
      closed = true;
      loop.execute(
          () -> subscribersOf(List.copyOf(subscribers.keySet())).forEach(Subscriber::onEnd));
    }
  }
}

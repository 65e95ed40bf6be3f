package io.mooring.dialect.consul.session;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transactions;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.kv.ConsulKeys;
import io.mooring.dialect.consul.kv.DirectWriteMarker;
import io.mooring.dialect.consul.kv.KvMeta;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Garbage-collects {@link ConsulKeys} whose value, lock or namespace no longer exists. The delete
 * itself cannot always remove them: the etcd API is unaware of them, and a prefix delete can orphan
 * any number.
 *
 * <p>It scans the keys of one {@link Kind} after a delete that may have orphaned some, and all
 * kinds whenever {@link DirectWriteMarker} starts watching. Otherwise it performs no reads. Each
 * removal is conditional on the key being unchanged, so it can safely run concurrently with clients
 * and with another collector. Confined to its event loop.
 */
public final class OrphanCollector implements LeaderTask.Job, DirectWriteMarker.OrphanListener {

  private static final int KEYS_PER_PAGE = 32;

  /**
   * A tick stops after this many pages without orphans. Pages that contain orphans do not count.
   */
  private static final int MAX_CLEAN_PAGES_PER_TICK = 8;

  private static final Future<Boolean> NOT_ORPHANED = Future.succeededFuture(false);

  private enum Kind {
    /** Sessions in a deleted namespace. */
    SESSION(ConsulKeys.SESSIONS),
    /** Metadata keys with no value. */
    META(ConsulKeys.meta("/")),
    /** Held-lock entries whose key was deleted while it was locked. */
    HELD(ConsulKeys.HELD),
    /** Delete marks of empty directories. */
    MARK(ConsulKeys.deleteMark("/"));

    private final String prefix;

    Kind(String prefix) {
      this.prefix = prefix;
    }
  }

  private record Scan(Kind kind, Keys rest) {}

  private final DialectLoop loop;
  private final StoreAccess store;
  private final Transactions transactions;
  private final SessionStore sessions;

  /** The kinds waiting to be scanned, in order. */
  private final Set<Kind> pendingKinds = new LinkedHashSet<>();

  private @Nullable Scan scan;

  public OrphanCollector(DialectLoop loop, StoreAccess store, SessionStore sessions) {
    this.loop = loop;
    this.store = store;
    this.transactions = store.transactions();
    this.sessions = sessions;
  }

  /** Called after values have been deleted and their delete marks written. */
  @Override
  public void onValuesDeleted() {
    pendingKinds.addAll(List.of(Kind.META, Kind.HELD, Kind.MARK));
  }

  @Override
  public void onAnchorDeleted() {
    pendingKinds.add(Kind.SESSION);
  }

  @Override
  public void scanAll() {
    pendingKinds.addAll(List.of(Kind.values()));
  }

  @Override
  public Future<?> tick() {
    Promise<Void> done = Promise.promise();
    scanNextPage(MAX_CLEAN_PAGES_PER_TICK, done);
    return done.future();
  }

  /** Examines the next page of keys. If that fails, the page is retried on the next tick. */
  private void scanNextPage(int cleanPagesLeft, Promise<Void> done) {
    Scan current = cleanPagesLeft == 0 ? null : currentScan();
    if (current == null) {
      done.complete();
      return;
    }
    Read page = Read.of(current.rest()).limit(KEYS_PER_PAGE);
    read(page)
        .compose(found ->
            collect(current.kind(), found.all(page))
                .onSuccess(any -> advance(current, found.all(page), found.hasMore(page))))
        .onFailure(done::fail)
        .onSuccess(removedAny -> {
          int left = removedAny ? cleanPagesLeft : cleanPagesLeft - 1;
          loop.execute(() -> scanNextPage(left, done));
        });
  }

  private @Nullable Scan currentScan() {
    if (scan == null && !pendingKinds.isEmpty()) {
      Kind next = pendingKinds.iterator().next();
      pendingKinds.remove(next);
      scan = new Scan(next, Keys.prefix(next.prefix));
    }
    return scan;
  }

  private void advance(Scan finished, List<StoredKey> examined, boolean hasMore) {
    if (hasMore) {
      scan = new Scan(finished.kind(), finished.rest().after(examined.getLast()));
    } else {
      scan = null;
    }
  }

  /** Removes the orphans among the keys, and returns whether there were any. */
  private Future<Boolean> collect(Kind kind, List<StoredKey> keys) {
    List<Future<Boolean>> removals = keys.stream().map(key -> collect(kind, key)).toList();
    return Future.join(removals).map(all -> removals.stream().anyMatch(Future::result));
  }

  private Future<Boolean> collect(Kind kind, StoredKey key) {
    if (!key.keyBytes().isValidUtf8()) {
      return NOT_ORPHANED; // not written by the Consul API
    }
    return switch (kind) {
      case SESSION -> collectSession(ConsulSession.of(key));
      case META -> collectMeta(key);
      case HELD -> collectHeldLock(key);
      case MARK -> collectMark(key);
    };
  }

  /**
   * Destroys the session if its namespace's anchor is gone. An anchor that is newer than the
   * session belongs to a recreated namespace with the same name.
   */
  private Future<Boolean> collectSession(ConsulSession session) {
    String namespace = session.owner().namespace();
    if (!session.anchored() || !Namespace.isValidName(namespace)) {
      return NOT_ORPHANED;
    }
    Read anchor = Read.key(ConsulKeys.anchorOf(Namespace.of(namespace))).keysOnly();
    return read(anchor)
        .map(found -> found.one(anchor))
        .compose(found ->
            found.exists() && found.createRevision() <= session.index()
                ? NOT_ORPHANED
                : sessions.destroy(root(), session.id()).map(true));
  }

  private Future<Boolean> collectMeta(StoredKey meta) {
    Keys key = Keys.key(meta.key().substring(ConsulKeys.META.length()));
    return exists(key)
        .compose(exists -> exists ? NOT_ORPHANED : remove(meta, new TxnBuilder().ifAbsent(key)));
  }

  private Future<Boolean> collectHeldLock(StoredKey lockEntry) {
    int keyStart = lockEntry.key().indexOf('/', ConsulKeys.HELD.length());
    if (keyStart < 0) {
      return NOT_ORPHANED;
    }
    String sessionId = lockEntry.key().substring(ConsulKeys.HELD.length(), keyStart);
    String key = lockEntry.key().substring(keyStart);
    Read value = Read.key(key).keysOnly();
    Read meta = Read.key(ConsulKeys.meta(key));
    return read(value, meta)
        .map(found -> KvMeta.of(found.one(value), found.one(meta)).session())
        .compose(holder ->
            holder.equals(sessionId) ? NOT_ORPHANED : remove(lockEntry, new TxnBuilder()));
  }

  /**
   * Moves the mark of an empty directory to its nearest non-empty ancestor. The mark now matters
   * only to ancestors, whose indexes must not decrease.
   */
  private Future<Boolean> collectMark(StoredKey mark) {
    String directory = mark.key().substring(ConsulKeys.DELETED.length());
    if (!ConsulKeys.isValue(directory)) {
      return remove(mark, new TxnBuilder());
    }
    return nearestWithValues(directory)
        .compose(ancestor -> {
          if (ancestor.equals(directory)) {
            return NOT_ORPHANED;
          }
          TxnBuilder move = new TxnBuilder().ifAbsent(Keys.prefix(directory));
          if (ConsulKeys.isValue(ancestor)) {
            move.touch(ConsulKeys.deleteMark(ancestor));
          }
          return remove(mark, move);
        });
  }

  /**
   * Returns the directory or its nearest ancestor that contains values. If there is none, returns
   * the parent of the KV root.
   */
  private Future<String> nearestWithValues(String directory) {
    if (!ConsulKeys.isValue(directory)) {
      return Future.succeededFuture(directory);
    }
    return exists(Keys.prefix(directory))
        .compose(exists ->
            exists
                ? Future.succeededFuture(directory)
                : nearestWithValues(ConsulKeys.parentOf(directory)));
  }

  private Future<Boolean> exists(Keys keys) {
    Read count = Read.of(keys).countOnly();
    return read(count).map(found -> found.count(count) > 0);
  }

  private Future<ReadResult> read(Read... reads) {
    return transactions.read(root(), Consistency.LOCAL, reads);
  }

  private Future<Boolean> remove(StoredKey orphan, TxnBuilder transaction) {
    transaction.ifUnchanged(orphan).delete(orphan.key());
    return transactions.commit(root(), transaction).map(true);
  }

  private Requester root() {
    return store.root().withTimeout(ConsulApi.TIMEOUT_NS);
  }
}

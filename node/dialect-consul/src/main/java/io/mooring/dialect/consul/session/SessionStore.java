package io.mooring.dialect.consul.session;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transactions;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.dialect.DialectLimits;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.kv.ConsulKeys;
import io.mooring.dialect.consul.kv.KvPage;
import io.mooring.dialect.consul.kv.KvWriter;
import io.mooring.dialect.consul.kv.Listing;
import io.mooring.registry.web.Exchange;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores Consul sessions under {@link ConsulKeys} and manages their lifecycle. Confined to its
 * event loop.
 *
 * <pre>
 *   state         alive/ID  sessions/ID  leaves the state when
 *   live          yes       yes          its lease expires, or a client destroys it
 *   invalidated   no        yes          its locks are released, and then its record is deleted
 *   gone          no        no
 * </pre>
 *
 * <p>An invalidated session cannot acquire locks. Every later step is idempotent, so {@link
 * SessionSweeper} can finish the cleanup that a crashed member started.
 */
public final class SessionStore {

  /** Maximum number of locks released per step. */
  static final int LOCKS_PER_STEP = 32;

  /** Limits a page to 1 MiB of maximum-size sessions. */
  private static final int SESSIONS_PER_PAGE = 256;

  private final RegistryAccess registry;
  private final StoreAccess store;
  private final Transactions transactions;
  private final KvWriter kv;

  public SessionStore(RegistryAccess registry, KvWriter kv) {
    this.registry = registry;
    this.store = registry.store();
    this.transactions = store.transactions();
    this.kv = kv;
  }

  /**
   * Stores a new session.
   *
   * @param dependencies the value for {@link ConsulKeys#dependencies}, or null if the session has
   *     none
   */
  Future<?> create(Requester caller, ConsulSession session, @Nullable String dependencies) {
    Requester root = store.asRoot(caller);
    return requireCapacity(root, session.owner())
        .compose(admitted -> grantLease(caller, session.leaseTtlSeconds()))
        .compose(leaseId -> transactions.commit(root, creationTxn(session, leaseId, dependencies)));
  }

  /** Enforces the session limits, which exist because a session without a TTL never expires. */
  private Future<?> requireCapacity(Requester root, ConsulSession.Owner owner) {
    Read clusterCount = countOf("");
    Read namespaceCount = countOf(ConsulSession.idPrefixOf(owner.namespace()));
    Read userCount = countOf(ConsulSession.idPrefixOf(owner));
    return transactions
        .read(root, Consistency.LOCAL, clusterCount, namespaceCount, userCount)
        .map(found -> {
          long inNamespace = found.count(namespaceCount);
          requireRoom(
              owner,
              "namespace",
              ConsulLimits.NAMESPACE_SESSIONS,
              inNamespace,
              found.count(userCount));
          requireRoom(
              owner, "cluster", ConsulLimits.SESSIONS, found.count(clusterCount), inNamespace);
          return found;
        });
  }

  private static Read countOf(String idPrefix) {
    return Read.prefix(ConsulKeys.session(idPrefix)).countOnly();
  }

  /**
   * Checks one limit, so that a leak stops its own user or namespace first (G9).
   *
   * @param held the sessions of the caller's user in a namespace, or of its namespace in the
   *     cluster
   */
  private void requireRoom(
      ConsulSession.Owner owner, String scope, int limit, long count, long held) {
    if (!DialectLimits.admitsOneMore(limit, count, held, ConsulLimits.NAMESPACE_SESSIONS)) {
      String reason =
          "session limit reached: this " + scope + " already has " + limit + " sessions";
      registry.reportShareReached("Consul namespace " + owner.namespace() + ": " + reason);
      throw Exchange.error(Code.RESOURCE_EXHAUSTED, reason);
    }
  }

  /**
   * Grants a lease, which counts toward the caller's share, and returns its ID. Returns 0, meaning
   * no lease, if {@code ttlSeconds} is 0.
   */
  private Future<Long> grantLease(Requester caller, long ttlSeconds) {
    return ttlSeconds == 0 ? Future.succeededFuture(0L) : transactions.grant(caller, ttlSeconds);
  }

  private static TxnBuilder creationTxn(
      ConsulSession session, long leaseId, @Nullable String dependencies) {
    TxnBuilder creation =
        new TxnBuilder()
            .put(ConsulKeys.session(session.id()), session.toRecord())
            .put(ConsulKeys.alive(session.id()), "", leaseId)
            .touch(ConsulKeys.LAST_SESSION);
    if (leaseId != 0) {
      creation.put(ConsulKeys.unguardedLease(leaseId), "", leaseId);
    }
    if (dependencies != null) {
      creation.put(ConsulKeys.dependencies(session.id()), dependencies, leaseId);
    }
    if (session.anchored()) {
      String anchor = ConsulKeys.anchorOf(Namespace.of(session.owner().namespace()));
      creation.nested(new TxnBuilder().ifAbsent(Keys.key(anchor)).touch(anchor));
    }
    return creation;
  }

  /** Returns a listing with the session that has the ID, or an empty listing if there is none. */
  Future<Listing<ConsulSession>> find(Requester root, String id, Consistency consistency) {
    return list(root, Keys.key(ConsulKeys.session(id)), consistency);
  }

  Future<Listing<ConsulSession>> listAll(Requester root, Consistency consistency) {
    return list(root, Keys.prefix(ConsulKeys.SESSIONS), consistency);
  }

  private Future<Listing<ConsulSession>> list(Requester root, Keys keys, Consistency consistency) {
    Read records = Read.of(keys).limit(SESSIONS_PER_PAGE);
    Read mark = Read.key(ConsulKeys.LAST_SESSION);
    return transactions
        .read(root, consistency, records, mark)
        .map(found ->
            new Listing<>(
                pageOf(found, records, found.revision()),
                found.count(records),
                found.one(mark).modRevision(),
                found.revision()));
  }

  private KvPage<ConsulSession> pageOf(ReadResult found, Read records, long revision) {
    List<StoredKey> stored = found.all(records);
    List<ConsulSession> sessions = stored.stream().map(ConsulSession::of).toList();
    if (!found.hasMore(records)) {
      return new KvPage<>(sessions, null);
    }
    Keys rest = Keys.prefix(ConsulKeys.SESSIONS).after(stored.getLast());
    Read next = Read.of(rest).limit(SESSIONS_PER_PAGE).atRevision(revision);
    return new KvPage<>(
        sessions,
        () ->
            transactions
                .read(store.root().withTimeout(ConsulApi.TIMEOUT_NS), Consistency.LOCAL, next)
                .map(more -> pageOf(more, next, revision)));
  }

  /**
   * Resets the TTL of a session that this member has already applied. Returns false if the session
   * has been invalidated. A session's lease never changes, so only the liveness check requires the
   * member to be up to date.
   */
  Future<Boolean> renew(Requester root, String id) {
    return readAlive(root, id, Consistency.LOCAL)
        .compose(aliveKey ->
            registry
                .instances()
                .renewAndCatchUp(root, aliveKey.leaseId())
                .map(renewed -> renewed || aliveKey.leaseId() == 0))
        .compose(inTime ->
            readAlive(root, id, Consistency.LOCAL).map(alive -> inTime && alive.exists()));
  }

  private Future<StoredKey> readAlive(Requester root, String id, Consistency consistency) {
    Read alive = Read.key(ConsulKeys.alive(id));
    return transactions.read(root, consistency, alive).map(found -> found.one(alive));
  }

  /** Invalidates and removes a session in any state. Works even if the store is full. */
  Future<?> destroy(Requester root, String id) {
    return readAlive(root, id, Consistency.LINEARIZABLE)
        .compose(alive -> invalidate(root, alive))
        .compose(invalidated -> releaseLocksAndDelete(root, id, () -> LOCKS_PER_STEP));
  }

  private Future<?> invalidate(Requester root, StoredKey alive) {
    if (!alive.exists()) {
      return Future.succeededFuture();
    }
    Future<?> deleted = transactions.commit(root, new TxnBuilder().delete(alive.key()));
    if (alive.leaseId() == 0) {
      return deleted;
    }
    return deleted.compose(done -> store.revokeQuietly(root, alive.leaseId()));
  }

  /**
   * Releases the locks of an invalidated session, and then deletes its record. Works in steps, and
   * completed steps persist if a later one fails.
   *
   * @param locksPerStep called before each step; returns 1 to {@link #LOCKS_PER_STEP}
   */
  Future<?> releaseLocksAndDelete(Requester root, String id, IntSupplier locksPerStep) {
    Read record = Read.key(ConsulKeys.session(id));
    Read heldLocks = Read.prefix(ConsulKeys.heldLock(id, "/")).limit(locksPerStep.getAsInt());
    int keyStart = ConsulKeys.heldLock(id, "").length();
    return transactions
        .read(root, Consistency.LINEARIZABLE, record, heldLocks)
        .compose(found -> {
          StoredKey stored = found.one(record);
          List<String> keys =
              found.all(heldLocks).stream().map(lock -> lock.key().substring(keyStart)).toList();
          if (keys.isEmpty() && !stored.exists()) {
            return Future.succeededFuture();
          }
          TxnBuilder cleanup = new TxnBuilder();
          keys.forEach(key -> cleanup.delete(ConsulKeys.heldLock(id, key)));
          boolean isLast = !found.hasMore(heldLocks);
          if (isLast) {
            cleanup.nested(removalTxn(id, stored));
          }
          return releaseLocks(root, ConsulSession.of(stored), keys)
              .compose(released -> transactions.commit(root, cleanup))
              .compose(committed ->
                  isLast
                      ? Future.succeededFuture()
                      : releaseLocksAndDelete(root, id, locksPerStep).mapEmpty());
        });
  }

  /**
   * Deletes the record only if it is unchanged, so that if two callers finish a session
   * concurrently, only the first advances the session index.
   */
  private static TxnBuilder removalTxn(String id, StoredKey record) {
    return new TxnBuilder()
        .ifUnchanged(record)
        .delete(record.key())
        .delete(ConsulKeys.dependencies(id))
        .touch(ConsulKeys.LAST_SESSION);
  }

  private Future<?> releaseLocks(Requester root, ConsulSession session, List<String> keys) {
    boolean delete = session.behavior() == ConsulSession.Behavior.DELETE;
    if (keys.isEmpty()) {
      return Future.succeededFuture();
    }
    long delaySeconds = session.lockDelaySeconds();
    Future<Long> delayLease =
        delaySeconds == 0
            ? Future.succeededFuture(0L)
            : transactions.grantOnReserve(root, delaySeconds);
    return delayLease.compose(delayLeaseId ->
        Future.all(
            keys.stream()
                .map(
                    key -> kv.releaseInvalidatedLock(root, key, session.id(), delete, delayLeaseId))
                .toList()));
  }

  /** Returns the IDs of the invalidated sessions whose records still exist. */
  Future<Set<String>> findInvalidated(Requester root) {
    Read recordCount = Read.prefix(ConsulKeys.SESSIONS).countOnly();
    Read liveCount = Read.prefix(ConsulKeys.ALIVE).countOnly();
    Read records = Read.prefix(ConsulKeys.SESSIONS).keysOnly();
    Read live = Read.prefix(ConsulKeys.ALIVE);
    return transactions
        .read(root, Consistency.LOCAL, recordCount, liveCount)
        .compose(counts -> {
          if (counts.count(recordCount) == counts.count(liveCount)) {
            return Future.succeededFuture(Set.of());
          }
          return transactions
              .read(root, Consistency.LINEARIZABLE, records, live)
              .map(found -> withoutLive(found, records, live));
        });
  }

  private static Set<String> withoutLive(ReadResult found, Read records, Read live) {
    Set<String> ids = new TreeSet<>();
    found.all(records).forEach(key -> ids.add(key.key().substring(ConsulKeys.SESSIONS.length())));
    found.all(live).forEach(key -> ids.remove(key.key().substring(ConsulKeys.ALIVE.length())));
    return ids;
  }
}

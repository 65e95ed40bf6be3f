package io.mooring.dialect.consul;

import static io.mooring.dialect.consul.Txns.all;
import static io.mooring.dialect.consul.Txns.delete;
import static io.mooring.dialect.consul.Txns.exists;
import static io.mooring.dialect.consul.Txns.get;
import static io.mooring.dialect.consul.Txns.one;
import static io.mooring.dialect.consul.Txns.put;
import static io.mooring.dialect.consul.Txns.touch;
import static io.mooring.dialect.consul.Txns.utf8;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.RegistryAccess;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consul's sessions. Each has two keys below {@link Txns#OWN}: {@code sessions/ID} with its fields,
 * and {@code alive/ID}, which has its lease. When the second has gone, the leader gives up the
 * session's locks and then deletes the first; so a new leader finishes what an old one has begun.
 */
final class Sessions {

  private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

  static final String ALIVE = Txns.OWN + "alive/";

  /** Its revision is the index of all sessions. */
  static final String LAST_CHANGE = Txns.OWN + "last-session";

  /** With the id of a lease it is the name of a lock, which the expiry guard never holds. */
  private static final String UNGUARDED = Txns.OWN + "lease/";

  private static final String RECORDS = Txns.OWN + "sessions/";
  private static final Pattern ID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  private static final int LOCKS_PER_STEP = 32;

  /** Any user may create a session, and one without a TTL never ends by itself. */
  private static final int MAX_SESSIONS = 10_000;

  /** A session with its owner: the user, and the namespace. */
  record Session(JsonObject fields, String user, String namespace) {
    static Session of(KeyValue record) {
      JsonObject json = Txns.json(record);
      JsonObject fields = ConsulDetails.object(json, "fields");
      fields
          .put("CreateIndex", record.getCreateRevision())
          .put("ModifyIndex", record.getModRevision());
      return new Session(
          fields, ConsulDetails.text(json, "user"), ConsulDetails.text(json, "namespace"));
    }

    String id() {
      return ConsulDetails.text(fields, "ID");
    }
  }

  /** Some sessions; see {@link Answer}. */
  record Listing(List<Session> sessions, long index, long revision) {}

  private final RegistryAccess registry;
  private final Txns txns;
  private final KvStore kv;

  Sessions(RegistryAccess registry, Txns txns, KvStore kv) {
    this.registry = registry;
    this.txns = txns;
    this.kv = kv;
  }

  static boolean isId(String text) {
    return ID.matcher(text).matches();
  }

  /** Creates a session; with a TTL of 0 it lasts until it is destroyed. */
  Future<?> create(CallContext context, Session session, long ttlSeconds) {
    JsonObject record =
        JsonObject.of(
            "fields", session.fields, "user", session.user, "namespace", session.namespace);
    Future<Long> lease =
        txns.read(context, true, get(RECORDS, true).setCountOnly(true))
            .compose(
                found -> {
                  if (found.getResponses(0).getResponseRange().getCount() >= MAX_SESSIONS) {
                    throw Exchange.error(
                        Code.RESOURCE_EXHAUSTED, "there are " + MAX_SESSIONS + " sessions already");
                  }
                  return ttlSeconds == 0
                      ? Future.succeededFuture(0L)
                      : txns.grant(context, ttlSeconds);
                });
    return lease.compose(
        id -> {
          TxnRequest.Builder txn =
              TxnRequest.newBuilder()
                  .addSuccess(put(RECORDS + session.id(), utf8(record.encode()), 0))
                  .addSuccess(put(ALIVE + session.id(), ByteString.EMPTY, id))
                  .addSuccess(touch(LAST_CHANGE));
          if (id != 0) {
            txn.addSuccess(put(UNGUARDED + Long.toHexString(id), ByteString.EMPTY, id));
          }
          return txns.run(context, txn);
        });
  }

  /** Lists one session, or all for an empty id. */
  Future<Listing> list(CallContext context, String id, boolean stale) {
    return txns.read(context, stale, get(RECORDS + id, id.isEmpty()), get(LAST_CHANGE))
        .map(
            found ->
                new Listing(
                    all(found, 0).stream().map(Session::of).toList(),
                    one(found, 1).getModRevision(),
                    found.getHeader().getRevision()));
  }

  /** Returns false if the session has ended. */
  Future<Boolean> renew(CallContext context, String id) {
    return txns.read(context, false, get(ALIVE + id))
        .map(found -> one(found, 0))
        .compose(
            alive ->
                alive.getLease() == 0
                    ? Future.succeededFuture(exists(alive))
                    : registry.registrar().renewLease(txns.asRoot(context), alive.getLease()));
  }

  /** Ends a session. From the first write on, it can lock nothing more. */
  Future<?> destroy(CallContext context, String id) {
    return txns.run(context, TxnRequest.newBuilder().addSuccess(delete(ALIVE + id, false)))
        .compose(ended -> unlock(context, id))
        .compose(
            unlocked ->
                txns.run(
                    context,
                    TxnRequest.newBuilder()
                        .addSuccess(delete(RECORDS + id, false))
                        .addSuccess(touch(LAST_CHANGE))));
  }

  /** Works in steps, each of which lasts if a later one fails. */
  private Future<Void> unlock(CallContext context, String id) {
    String held = KvStore.heldBy(id);
    return txns.read(
            context, false, get(RECORDS + id), get(held + "/", true).setLimit(LOCKS_PER_STEP))
        .compose(
            found -> {
              List<String> keys =
                  all(found, 1).stream()
                      .map(key -> key.getKey().substring(held.length()).toStringUtf8())
                      .toList();
              if (keys.isEmpty()) {
                return Future.succeededFuture();
              }
              TxnRequest.Builder forget = TxnRequest.newBuilder();
              keys.forEach(key -> forget.addSuccess(delete(held + key, false)));
              return abandon(context, id, Session.of(one(found, 0)).fields, keys)
                  .compose(done -> txns.run(context, forget))
                  .compose(done -> unlock(context, id));
            });
  }

  private Future<?> abandon(CallContext context, String id, JsonObject fields, List<String> keys) {
    boolean deleting = ConsulDetails.text(fields, "Behavior").equals("delete");
    long delaySeconds = TimeUnit.NANOSECONDS.toSeconds(fields.getLong("LockDelay", 0L));
    Future<Long> delay =
        delaySeconds == 0 ? Future.succeededFuture(0L) : txns.grant(context, delaySeconds);
    return delay.compose(
        lease ->
            Future.all(
                keys.stream().map(key -> kv.abandon(context, key, id, deleting, lease)).toList()));
  }

  /** Ends the sessions whose leases have. For the leader. */
  Future<?> sweep() {
    CallContext root = registry.registrar().asRoot();
    return txns.read(
            root, true, get(RECORDS, true).setCountOnly(true), get(ALIVE, true).setCountOnly(true))
        .compose(
            counts ->
                counts.getResponses(0).getResponseRange().getCount()
                        == counts.getResponses(1).getResponseRange().getCount()
                    ? Future.succeededFuture()
                    : txns.read(root, false, get(RECORDS, true).setKeysOnly(true), get(ALIVE, true))
                        .compose(this::destroyEnded));
  }

  /** One after the other, since very many may have ended together. */
  private Future<Void> destroyEnded(TxnResponse found) {
    Set<String> ended = new TreeSet<>();
    all(found, 0)
        .forEach(key -> ended.add(key.getKey().toStringUtf8().substring(RECORDS.length())));
    all(found, 1)
        .forEach(key -> ended.remove(key.getKey().toStringUtf8().substring(ALIVE.length())));
    Promise<Void> done = Promise.promise();
    destroyNext(ended.iterator(), done);
    return done.future();
  }

  private void destroyNext(Iterator<String> ids, Promise<Void> done) {
    if (ids.hasNext()) {
      destroy(registry.registrar().asRoot(), ids.next())
          .onFailure(cause -> LOG.debug("a session is not destroyed yet", cause))
          .onComplete(one -> registry.loop().execute(() -> destroyNext(ids, done)));
    } else {
      done.complete();
    }
  }
}

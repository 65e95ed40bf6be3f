package io.mooring.dialect.consul;

import static io.mooring.dialect.consul.Txns.all;
import static io.mooring.dialect.consul.Txns.delete;
import static io.mooring.dialect.consul.Txns.exists;
import static io.mooring.dialect.consul.Txns.get;
import static io.mooring.dialect.consul.Txns.one;
import static io.mooring.dialect.consul.Txns.put;
import static io.mooring.dialect.consul.Txns.touch;
import static io.mooring.dialect.consul.Txns.unchanged;
import static io.mooring.dialect.consul.Txns.utf8;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Exchange;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Consul's KV on keys of the store. {@code KEY} is the whole key of a value, and the others are
 * below {@link Txns#OWN}:
 *
 * <pre>
 *   /consul/kv/NAME     the plain value; its revisions are the two indexes
 *   meta/KEY            flags, lock index and session, unless all are zero
 *   held/SESSION/KEY    the session has locked it
 *   delay/KEY           on a lease: the lock delay
 *   deleted/DIRECTORY/  its revision is that of the last delete in that directory
 *   last-write          its revision is the index of whatever does not exist
 *   last-direct-write   names the revision after which a new leader goes on marking
 * </pre>
 *
 * So the index of a prefix is the same on every member, and after any restart or compaction. Spring
 * refreshes an application whenever it differs. {@link DirectWrites} adds the last three for a
 * write through etcd's API.
 */
final class KvStore {

  private static final String META = Txns.OWN + "meta";
  private static final String DELAY = Txns.OWN + "delay";
  private static final String DELETED = Txns.OWN + "deleted";
  static final String LAST_WRITE = Txns.OWN + "last-write";
  private static final String LAST_DIRECT_WRITE = Txns.OWN + "last-direct-write";
  private static final int ATTEMPTS = 20;

  /** What is kept beside a value. The session is empty unless it is locked. */
  record Meta(long flags, long lockIndex, String session) {
    static final Meta NONE = new Meta(0, 0, "");

    /** What is older than the value belongs to one that was deleted through etcd's API. */
    static Meta of(KeyValue value, @Nullable KeyValue meta) {
      if (meta == null || !exists(value) || meta.getModRevision() < value.getCreateRevision()) {
        return NONE;
      }
      JsonObject json = Txns.json(meta);
      return new Meta(
          json.getLong("flags", 0L), json.getLong("lockIndex", 0L), json.getString("session", ""));
    }

    RequestOp write(String key) {
      JsonObject json = JsonObject.of("flags", flags, "lockIndex", lockIndex, "session", session);
      return equals(NONE) ? delete(META + key, false) : put(META + key, utf8(json.encode()), 0);
    }
  }

  record Pair(KeyValue value, Meta meta) {}

  /** The pairs of a key or a prefix; see {@link Answer}. */
  record Listing(List<Pair> pairs, long index, long revision) {}

  /**
   * A write of a value.
   *
   * @param cas the index that the key must have, 0 for an absent one; null for any
   * @param acquire the session that locks it; may be empty
   * @param release the session that unlocks it; may be empty
   */
  record Write(
      String key,
      ByteString value,
      long flags,
      @Nullable Long cas,
      String acquire,
      String release) {}

  private final Txns txns;

  KvStore(Txns txns) {
    this.txns = txns;
  }

  static String rootOf(Namespace namespace) {
    return namespace.root() + "/consul/kv/";
  }

  static String heldBy(String session) {
    return Txns.OWN + "held/" + session;
  }

  static String directoryOf(String key) {
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  Future<Listing> list(
      CallContext context, String key, boolean prefix, boolean keysOnly, boolean stale) {
    RangeRequest.Builder lastDelete =
        get(DELETED + key, prefix)
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setLimit(1);
    return txns.read(
            context,
            stale,
            get(key, prefix).setKeysOnly(keysOnly),
            get(META + key, prefix),
            lastDelete,
            get(DELETED + directoryOf(key)),
            get(LAST_WRITE))
        .map(
            found -> {
              Map<ByteString, KeyValue> metas = new HashMap<>();
              all(found, 1)
                  .forEach(meta -> metas.put(meta.getKey().substring(META.length()), meta));
              long index =
                  prefix
                      ? Math.max(one(found, 2).getModRevision(), one(found, 3).getModRevision())
                      : 0;
              List<Pair> pairs = new ArrayList<>();
              for (KeyValue value : all(found, 0)) {
                pairs.add(new Pair(value, Meta.of(value, metas.get(value.getKey()))));
                index = Math.max(index, value.getModRevision());
              }
              long revision = found.getHeader().getRevision();
              return new Listing(
                  pairs, pairs.isEmpty() ? one(found, 4).getModRevision() : index, revision);
            });
  }

  /** Repeats an attempt while it completes without a result, since a key has changed. */
  private static Future<Boolean> untilDone(Supplier<Future<Optional<Boolean>>> attempt, int left) {
    if (left == 0) {
      return Future.failedFuture(Exchange.error(Code.ABORTED, "others keep changing the key"));
    }
    return attempt
        .get()
        .compose(
            done ->
                done.isPresent()
                    ? Future.succeededFuture(done.get())
                    : untilDone(attempt, left - 1));
  }

  private Future<Optional<Boolean>> commit(CallContext context, TxnRequest.Builder txn) {
    return txns.run(context, txn.addSuccess(touch(LAST_WRITE)))
        .map(done -> done.getSucceeded() ? Optional.of(true) : Optional.empty());
  }

  private static Future<Optional<Boolean>> result(boolean result) {
    return Future.succeededFuture(Optional.of(result));
  }

  /** Returns false if a condition of the write does not hold. */
  Future<Boolean> write(CallContext context, Write write) {
    String key = write.key;
    return untilDone(
        () ->
            txns.read(
                    context,
                    false,
                    get(key),
                    get(META + key),
                    get(DELAY + key),
                    get(Sessions.ALIVE + write.acquire))
                .compose(found -> attempt(context, write, found)),
        ATTEMPTS);
  }

  private Future<Optional<Boolean>> attempt(CallContext context, Write write, TxnResponse found) {
    String key = write.key;
    KeyValue value = one(found, 0);
    Meta old = Meta.of(value, one(found, 1));
    Meta next = new Meta(write.flags, old.lockIndex, old.session);
    TxnRequest.Builder txn =
        TxnRequest.newBuilder().addCompare(unchanged(META + key, one(found, 1).getModRevision()));
    if (write.cas != null) {
      if (write.cas != value.getModRevision()) {
        return result(false);
      }
      txn.addCompare(unchanged(key, write.cas));
    } else if (!write.acquire.isEmpty()) {
      if (!exists(one(found, 3))) {
        throw Exchange.error(Code.INTERNAL, "invalid session \"" + write.acquire + "\"");
      }
      if (!old.session.equals(write.acquire)) {
        if (!old.session.isEmpty() || exists(one(found, 2))) {
          return result(false);
        }
        next = new Meta(write.flags, old.lockIndex + 1, write.acquire);
      }
      txn.addCompare(unchanged(Sessions.ALIVE + write.acquire, one(found, 3).getModRevision()))
          .addCompare(unchanged(DELAY + key, one(found, 2).getModRevision()))
          .addSuccess(touch(heldBy(write.acquire) + key));
    } else if (!write.release.isEmpty()) {
      if (!old.session.equals(write.release)) {
        return result(false);
      }
      next = new Meta(write.flags, old.lockIndex, "");
      txn.addSuccess(delete(heldBy(write.release) + key, false));
    }
    if (exists(value) && value.getValue().equals(write.value) && next.equals(old)) {
      return result(true);
    }
    return commit(context, txn.addSuccess(put(key, write.value, 0)).addSuccess(next.write(key)));
  }

  /** A directory that becomes empty loses its mark, and its parent gets one. */
  private static TxnRequest.Builder mark(String directory, Compare.Builder isEmpty) {
    return TxnRequest.newBuilder()
        .addCompare(isEmpty.setRangeEnd(Txns.end(directory)))
        .addSuccess(delete(DELETED + directory, true))
        .addSuccess(touch(DELETED + parentOf(directory)))
        .addFailure(touch(DELETED + directory));
  }

  private static List<RequestOp> deletion(String key) {
    String directory = directoryOf(key);
    TxnRequest.Builder mark = mark(directory, unchanged(key + '\0', 0));
    if (!key.equals(directory)) {
      mark.addCompare(unchanged(directory, 0).setRangeEnd(utf8(key)));
    }
    return List.of(
        delete(key, false),
        delete(META + key, false),
        RequestOp.newBuilder().setRequestTxn(mark).build());
  }

  /** Returns the revision of the last write that {@link #markDirectWrite} has marked; or 0. */
  Future<Long> lastDirectWrite(CallContext context) {
    return txns.read(context, true, get(LAST_DIRECT_WRITE))
        .map(
            found ->
                Txns.json(one(found, 0)).getValue("revision") instanceof Number marked
                    ? marked.longValue()
                    : 0L);
  }

  /** Adds the marks for a write in a directory, unless its revision has brought them. */
  Future<?> markDirectWrite(CallContext context, long revision, String directory, boolean deleted) {
    // A store that has been emptied meanwhile stays empty.
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                deleted
                    ? unchanged(LAST_WRITE, 0)
                    : unchanged(directory, 0).setRangeEnd(Txns.end(directory)))
            .addFailure(touch(LAST_WRITE))
            .addFailure(
                put(LAST_DIRECT_WRITE, utf8(JsonObject.of("revision", revision).encode()), 0));
    if (deleted) {
      txn.addFailure(
          RequestOp.newBuilder().setRequestTxn(mark(directory, unchanged(directory, 0))));
    }
    return txns.read(context, true, get(LAST_WRITE).setRevision(revision))
        .map(found -> one(found, 0).getModRevision() == revision)
        .recover(
            cause ->
                cause instanceof EtcdException e && e.error() == EtcdError.COMPACTED
                    ? Future.succeededFuture(false)
                    : Future.failedFuture(cause))
        .compose(marked -> marked ? Future.succeededFuture() : txns.run(context, txn));
  }

  private static String parentOf(String prefix) {
    return directoryOf(prefix.substring(0, prefix.length() - 1));
  }

  /**
   * Deletes a key, and returns false if it has another index than {@code cas}.
   *
   * @param cas null for any
   */
  Future<Boolean> remove(CallContext context, String key, @Nullable Long cas) {
    TxnRequest.Builder present =
        TxnRequest.newBuilder().addAllSuccess(deletion(key)).addSuccess(touch(LAST_WRITE));
    if (cas != null) {
      present.addCompare(unchanged(key, cas));
    }
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(unchanged(key, 0))
            .addFailure(RequestOp.newBuilder().setRequestTxn(present));
    return txns.run(context, txn)
        .map(done -> done.getSucceeded() || done.getResponses(0).getResponseTxn().getSucceeded());
  }

  Future<Boolean> removeAll(CallContext context, String prefix) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(unchanged(prefix, 0).setRangeEnd(Txns.end(prefix)))
            .addFailure(delete(prefix, true))
            .addFailure(delete(META + prefix, true))
            .addFailure(delete(DELETED + prefix, true))
            .addFailure(touch(DELETED + parentOf(prefix)))
            .addFailure(touch(LAST_WRITE));
    return txns.run(context, txn).map(true);
  }

  /**
   * Unlocks or deletes a key of a session that has ended, if that still holds it.
   *
   * @param delayLease the key cannot be locked until this lease ends; 0 for none
   */
  Future<Boolean> abandon(
      CallContext context, String key, String session, boolean deleting, long delayLease) {
    Function<TxnResponse, Future<Optional<Boolean>>> attempt =
        found -> {
          KeyValue value = one(found, 0);
          Meta old = Meta.of(value, one(found, 1));
          if (!old.session.equals(session)) {
            return result(false);
          }
          TxnRequest.Builder txn =
              TxnRequest.newBuilder()
                  .addCompare(unchanged(key, value.getModRevision()))
                  .addAllSuccess(
                      deleting
                          ? deletion(key)
                          : List.of(
                              put(key, value.getValue(), 0),
                              new Meta(old.flags, old.lockIndex, "").write(key)));
          if (delayLease != 0) {
            txn.addSuccess(put(DELAY + key, ByteString.EMPTY, delayLease));
          }
          return commit(context, txn);
        };
    return untilDone(
        () -> txns.read(context, false, get(key), get(META + key)).compose(attempt), ATTEMPTS);
  }
}

package io.mooring.dialect.consul.kv;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transactions;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.registry.web.Exchange;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Writes, locks and deletes KV values, and updates their {@link ConsulKeys}. A false result means
 * that the caller's condition failed. Confined to its event loop.
 *
 * <p>As in Consul, locks are advisory: a plain put to a locked key succeeds and keeps the holder.
 */
public final class KvWriter {

  /**
   * Comparing a value in the transaction puts a second copy of it in the Raft log. Up to this size,
   * that is cheaper than reading the key first.
   */
  private static final int SMALL_VALUE_BYTES = 4 << 10;

  /** A value to write to a full store key. If the client omits the flags, they are reset to 0. */
  record Put(String key, ByteString value, long flags) {}

  private final Transactions transactions;

  public KvWriter(Transactions transactions) {
    this.transactions = transactions;
  }

  /**
   * Writes a value. The common case, a small value for a key with no flags or lock, needs no read.
   */
  Future<Boolean> put(Requester root, Put put) {
    if (put.flags() != 0 || put.value().size() > SMALL_VALUE_BYTES) {
      return readAndPut(root, put);
    }
    TxnBuilder write = new TxnBuilder().put(put.key(), put.value()).touch(ConsulKeys.LAST_WRITE);
    TxnBuilder unlessStored = new TxnBuilder().ifValue(put.key(), put.value()).otherwise(write);
    TxnBuilder ifPlain =
        new TxnBuilder().ifAbsent(Keys.key(ConsulKeys.meta(put.key()))).nested(unlessStored);
    return transactions
        .commit(root, ifPlain)
        .compose(
            result -> result.succeeded() ? Future.succeededFuture(true) : readAndPut(root, put),
            // A full store rejects the transaction even if the value is unchanged.
            cause ->
                Transactions.isStoreFull(cause)
                    ? readAndPut(root, put)
                    : Future.failedFuture(cause));
  }

  private Future<Boolean> readAndPut(Requester root, Put put) {
    return update(root, put.key(), current -> write(current, put, current.meta, new TxnBuilder()));
  }

  /** Writes if the key has the given index or, for index 0, if it is absent. */
  Future<Boolean> putIfIndex(Requester root, Put put, long index) {
    return update(
        root,
        put.key(),
        current -> {
          if (current.value.modRevision() != index) {
            return Decision.done(false);
          }
          return write(current, put, current.meta, new TxnBuilder().ifUnchanged(current.value));
        });
  }

  /** Writes and locks the key, unless another session holds it or its lock delay is in effect. */
  Future<Boolean> acquire(Requester root, Put put, String sessionId) {
    String key = put.key();
    KeyReads reads = new KeyReads(key);
    LockReads lock = new LockReads(key, sessionId);
    List<Read> all = new ArrayList<>(List.of(reads.value, reads.meta));
    all.addAll(lock.all());
    return transactions.update(
        root,
        all,
        found -> {
          if (!lock.hasValidSession(found)) {
            throw Exchange.error(Code.INTERNAL, lock.invalidSessionText());
          }
          KeyState current = reads.parse(found);
          if (!lock.isAvailable(found, current.meta)) {
            return Decision.done(false);
          }
          TxnBuilder locking =
              lock.ifUnchanged(new TxnBuilder(), found).touch(ConsulKeys.heldLock(sessionId, key));
          return write(current, put, current.meta.lockedBy(sessionId), locking);
        });
  }

  /** Writes and unlocks the key if the session holds it. This does not start a lock delay. */
  Future<Boolean> release(Requester root, Put put, String sessionId) {
    return update(
        root,
        put.key(),
        current -> {
          if (!current.meta.session().equals(sessionId)) {
            return Decision.done(false);
          }
          TxnBuilder unlocking = new TxnBuilder().delete(ConsulKeys.heldLock(sessionId, put.key()));
          return write(current, put, current.meta.unlocked(), unlocking);
        });
  }

  /**
   * Adds the put to the transaction and commits it. If the value and metadata are unchanged,
   * nothing is written and no index changes.
   */
  private static Decision<Boolean> write(
      KeyState current, Put put, KvMeta lock, TxnBuilder transaction) {
    KvMeta meta = lock.withFlags(put.flags());
    boolean sameValue = current.value.exists() && current.value.value().equals(put.value());
    if (sameValue && meta.equals(current.meta)) {
      return Decision.done(true);
    }
    current.meta.putValue(
        transaction.ifUnchanged(current.metaKey), current.value, put.value(), meta);
    if (current.value.exists() && meta.equals(current.meta)) {
      // Leave the metadata key's revision unchanged, so that concurrent plain puts do not fail each
      // other's condition. Rewrite it only if the value has since been deleted through the etcd
      // API.
      TxnBuilder ifDeleted = new TxnBuilder().ifAbsent(Keys.key(put.key()));
      transaction.nested(meta.writeTo(ifDeleted, put.key()));
    } else {
      meta.writeTo(transaction, put.key());
    }
    return Decision.commit(transaction.touch(ConsulKeys.LAST_WRITE), true);
  }

  /** Deletes a key. As in Consul, deleting an absent key succeeds. */
  Future<Boolean> delete(Requester root, String key) {
    return deleteIfPresent(root, key, new TxnBuilder());
  }

  Future<Boolean> deleteIfIndex(Requester root, String key, long index) {
    return deleteIfPresent(root, key, new TxnBuilder().ifModRevision(key, index));
  }

  private Future<Boolean> deleteIfPresent(Requester root, String key, TxnBuilder conditions) {
    TxnBuilder deletion = addDeletion(conditions, key).touch(ConsulKeys.LAST_WRITE);
    TxnBuilder unlessAbsent =
        new TxnBuilder().ifAbsent(Keys.key(key)).otherwise(new TxnBuilder().nested(deletion));
    return transactions
        .commit(root, unlessAbsent)
        .map(result -> result.succeeded() || result.nestedSucceeded());
  }

  private static TxnBuilder addDeletion(TxnBuilder transaction, String key) {
    return transaction.delete(key).delete(ConsulKeys.meta(key)).nested(IndexMarks.forDeleteOf(key));
  }

  Future<Boolean> deletePrefix(Requester root, String prefix) {
    TxnBuilder deletion =
        new TxnBuilder().delete(Keys.prefix(prefix)).delete(Keys.prefix(ConsulKeys.meta(prefix)));
    IndexMarks.markEmptied(deletion, prefix).touch(ConsulKeys.LAST_WRITE);
    TxnBuilder unlessAbsent = new TxnBuilder().ifAbsent(Keys.prefix(prefix)).otherwise(deletion);
    return transactions.commit(root, unlessAbsent).map(true);
  }

  /**
   * Unlocks or deletes a key that an invalidated session still holds.
   *
   * @param delayLeaseId the key cannot be locked until this lease expires; 0 for no lock delay
   */
  public Future<Boolean> releaseInvalidatedLock(
      Requester root, String key, String sessionId, boolean delete, long delayLeaseId) {
    return update(
        root,
        key,
        current -> {
          if (!current.meta.session().equals(sessionId)) {
            return Decision.done(false);
          }
          TxnBuilder transaction = new TxnBuilder().ifUnchanged(current.value).onReserve();
          if (delete) {
            addDeletion(transaction, key);
          } else {
            transaction.put(key, current.value.value()); // advances the key's index
            current.meta.unlocked().writeTo(transaction, key);
          }
          if (delayLeaseId != 0) {
            transaction.put(ConsulKeys.delay(key), ByteString.EMPTY, delayLeaseId);
          }
          return Decision.commit(transaction.touch(ConsulKeys.LAST_WRITE), true);
        });
  }

  private Future<Boolean> update(
      Requester root, String key, Function<KeyState, Decision<Boolean>> decide) {
    KeyReads reads = new KeyReads(key);
    return transactions.update(
        root, List.of(reads.value, reads.meta), found -> decide.apply(reads.parse(found)));
  }

  /** A key's state as read by one attempt. */
  private record KeyState(StoredKey value, StoredKey metaKey, KvMeta meta) {}

  private record KeyReads(Read value, Read meta) {

    KeyReads(String key) {
      this(Read.key(key), Read.key(ConsulKeys.meta(key)));
    }

    KeyState parse(ReadResult found) {
      StoredKey stored = found.one(value);
      return new KeyState(stored, found.one(meta), KvMeta.of(stored, found.one(meta)));
    }
  }
}

package io.mooring.dialect.consul.kv;

import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transaction;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * What Consul keeps beside a value.
 *
 * @param flags 64 bits without a sign, which only clients interpret
 * @param lockIndex how often the key has been locked
 * @param session the holder of its lock; empty unless it is locked
 */
public record KvMeta(long flags, long lockIndex, String session) {

  static final KvMeta NONE = new KvMeta(0, 0, "");

  /** Reads the meta key of a value. */
  public static KvMeta of(StoredKey value, @Nullable StoredKey meta) {
    if (meta == null || !value.exists()) {
      return NONE;
    }
    if (meta.modRevision() < value.createRevision()) {
      return NONE; // it is absent, or belongs to a value that was deleted through etcd's API
    }
    Fields fields = JsonFields.stored(meta.json());
    return new KvMeta(
        fields.number("flags", 0), fields.number("lockIndex", 0), fields.text("session"));
  }

  boolean isLocked() {
    return !session.isEmpty();
  }

  KvMeta withFlags(long other) {
    return new KvMeta(other, lockIndex, session);
  }

  /** Acquiring a lock again does not count. */
  KvMeta lockedBy(String holder) {
    return session.equals(holder) ? this : new KvMeta(flags, lockIndex + 1, holder);
  }

  KvMeta unlocked() {
    return new KvMeta(flags, lockIndex, "");
  }

  /** Adds the write of this to a transaction that writes the value of a key. */
  Transaction writeTo(Transaction transaction, String key) {
    if (equals(NONE)) {
      return transaction.delete(OwnKeys.meta(key));
    }
    JsonObject json = JsonObject.of("flags", flags, "lockIndex", lockIndex, "session", session);
    return transaction.put(OwnKeys.meta(key), json.encode());
  }
}

package io.mooring.dialect.consul.kv;

import com.google.protobuf.ByteString;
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

  /**
   * In a full store, a release may write a value of this size even if the stored one is smaller.
   */
  private static final int RELEASE_VALUE_BYTES = 1 << 10;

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

  /**
   * Adds the put of a value to a transaction that replaces this meta with another. A full store
   * takes it if it frees a lock, unless it brings a larger value: that is new data like any other.
   */
  Transaction putValue(Transaction transaction, StoredKey stored, ByteString value, KvMeta next) {
    transaction.put(stored.key(), value);
    boolean fits = value.size() <= Math.max(RELEASE_VALUE_BYTES, stored.value().size());
    return isLocked() && !next.isLocked() && fits ? transaction.onReserve() : transaction;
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

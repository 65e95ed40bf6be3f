package io.mooring.dialect.consul.kv;

import com.google.protobuf.ByteString;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * The metadata that Consul keeps with a KV value.
 *
 * @param flags an unsigned 64-bit integer that only clients interpret
 * @param lockIndex the number of times the key has been locked
 * @param session the ID of the session that holds the lock, or empty if the key is unlocked
 */
public record KvMeta(long flags, long lockIndex, String session) {

  static final KvMeta NONE = new KvMeta(0, 0, "");

  /**
   * When the store is full, a lock release may write a value up to this size even if the stored
   * value is smaller.
   */
  private static final int MAX_RELEASE_VALUE_BYTES = 1 << 10;

  /** Parses a value's metadata key. */
  public static KvMeta of(StoredKey value, @Nullable StoredKey meta) {
    if (meta == null || !value.exists()) {
      return NONE;
    }
    if (meta.modRevision() < value.createRevision()) {
      return NONE; // absent, or left over from a value that was deleted through the etcd API
    }
    Fields fields = Fields.tolerant(meta.json());
    return new KvMeta(
        fields.number("flags", 0), fields.number("lockIndex", 0), fields.text("session"));
  }

  boolean isLocked() {
    return !session.isEmpty();
  }

  KvMeta withFlags(long other) {
    return new KvMeta(other, lockIndex, session);
  }

  /**
   * Returns the metadata after an acquire. Reacquiring by the same session does not increment the
   * lock index.
   */
  KvMeta lockedBy(String sessionId) {
    return session.equals(sessionId) ? this : new KvMeta(flags, lockIndex + 1, sessionId);
  }

  KvMeta unlocked() {
    return new KvMeta(flags, lockIndex, "");
  }

  /**
   * Adds the value's put to a transaction that changes this metadata to {@code next}. A lock
   * release is allowed even when the store is full. The exception is a release that grows the value
   * beyond {@link #MAX_RELEASE_VALUE_BYTES}, because that counts as new data.
   */
  TxnBuilder putValue(TxnBuilder transaction, StoredKey stored, ByteString value, KvMeta next) {
    transaction.put(stored.key(), value);
    boolean fits = value.size() <= Math.max(MAX_RELEASE_VALUE_BYTES, stored.value().size());
    return isLocked() && !next.isLocked() && fits ? transaction.onReserve() : transaction;
  }

  /** Adds the write of this metadata to a transaction that writes the key's value. */
  TxnBuilder writeTo(TxnBuilder transaction, String key) {
    if (equals(NONE)) {
      return transaction.delete(ConsulKeys.meta(key));
    }
    JsonObject json = JsonObject.of("flags", flags, "lockIndex", lockIndex, "session", session);
    return transaction.put(ConsulKeys.meta(key), json.encode());
  }
}

package io.mooring.dialect.consul.kv;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.Transaction;
import io.mooring.dialect.consul.http.JsonFields;
import java.util.List;

/** What decides, beside the key's {@link KvMeta}, whether a session may lock a key. */
final class LockReads {

  private final Namespace namespace;
  private final String sessionId;
  private final Read record;
  private final Read alive;
  private final Read delay;

  LockReads(String key, String sessionId) {
    this.namespace = Namespace.ofKey(key);
    this.sessionId = sessionId;
    this.record = Read.key(OwnKeys.session(sessionId));
    this.alive = Read.key(OwnKeys.alive(sessionId));
    this.delay = Read.key(OwnKeys.delay(key));
  }

  List<Read> all() {
    return List.of(record, alive, delay);
  }

  /** Returns whether the session is live, and belongs to the key's namespace. */
  boolean hasValidSession(ReadResult found) {
    return found.one(alive).exists()
        && JsonFields.stored(found.one(record).json())
            .text(OwnKeys.SESSION_NAMESPACE)
            .equals(namespace.name());
  }

  String invalidSessionText() {
    return "invalid session \"" + sessionId + "\"";
  }

  /** Returns whether the session holds the key, or else none does and no lock delay is running. */
  boolean isAvailable(ReadResult found, KvMeta meta) {
    return meta.isLocked() ? meta.session().equals(sessionId) : !found.one(delay).exists();
  }

  /** Adds the conditions that the answers above still hold. */
  Transaction ifUnchanged(Transaction transaction, ReadResult found) {
    return transaction.ifUnchanged(found.one(alive)).ifUnchanged(found.one(delay));
  }
}

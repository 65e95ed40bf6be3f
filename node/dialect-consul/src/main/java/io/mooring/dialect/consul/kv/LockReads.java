package io.mooring.dialect.consul.kv;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.registry.json.Fields;
import java.util.List;

/**
 * The reads that, together with the key's {@link KvMeta}, determine whether a session may lock a
 * key.
 */
final class LockReads {

  private final Namespace namespace;
  private final String sessionId;
  private final Read record;
  private final Read alive;
  private final Read delay;

  LockReads(String key, String sessionId) {
    this.namespace = Namespace.ofKey(key);
    this.sessionId = sessionId;
    this.record = Read.key(ConsulKeys.session(sessionId));
    this.alive = Read.key(ConsulKeys.alive(sessionId));
    this.delay = Read.key(ConsulKeys.delay(key));
  }

  List<Read> all() {
    return List.of(record, alive, delay);
  }

  /** Returns whether the session is alive and belongs to the key's namespace. */
  boolean hasValidSession(ReadResult found) {
    return found.one(alive).exists()
        && Fields.tolerant(found.one(record).json())
            .text(ConsulKeys.SESSION_NAMESPACE)
            .equals(namespace.name());
  }

  String invalidSessionText() {
    return "invalid session \"" + sessionId + "\"";
  }

  /**
   * Returns whether the session already holds the key, or the key is unlocked and not in a lock
   * delay.
   */
  boolean isAvailable(ReadResult found, KvMeta meta) {
    return meta.isLocked() ? meta.session().equals(sessionId) : !found.one(delay).exists();
  }

  /**
   * Adds conditions that the session's liveness and the lock delay have not changed since they were
   * read.
   */
  TxnBuilder ifUnchanged(TxnBuilder transaction, ReadResult found) {
    return transaction.ifUnchanged(found.one(alive)).ifUnchanged(found.one(delay));
  }
}

package io.mooring.check;

import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * A committed change to one key, as a watcher of all keys would receive it.
 *
 * @param revision the revision of the change
 * @param key the changed key
 * @param value the key's new value; null for a delete
 * @param createRevision the revision that created the key; 0 for a delete
 * @param version the number of writes since the key was created; 0 for a delete
 */
public record Change(
    long revision, String key, @Nullable String value, long createRevision, long version) {

  /** Converts a watch event. */
  public static Change of(Event event) {
    KeyValue kv = event.getKv();
    boolean delete = event.getType() == Event.EventType.DELETE;
    return new Change(
        kv.getModRevision(),
        kv.getKey().toStringUtf8(),
        delete ? null : kv.getValue().toStringUtf8(),
        delete ? 0 : kv.getCreateRevision(),
        delete ? 0 : kv.getVersion());
  }
}

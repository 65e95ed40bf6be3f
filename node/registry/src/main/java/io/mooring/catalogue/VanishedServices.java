package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.base.Limits;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * For each service that has no instances left, remembers the change that removed its last instance.
 * The oldest entries are evicted first. Not thread-safe.
 */
final class VanishedServices {

  private final long maxBytes;
  private final Map<ServiceName, Change> oldestFirst = new LinkedHashMap<>();
  private final TreeEditor<Change> byName = PersistentTree.<Change>empty().edit();
  private long bytes;

  VanishedServices(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Records a change. {@code empty} is whether it left the service without instances. */
  void record(Change change, boolean empty) {
    forget(change.service());
    if (empty) {
      oldestFirst.put(change.service(), change);
      byName.put(change.service().key(), change);
      bytes += change.sizeBytes();
    }
    while (oldestFirst.size() > Limits.CATALOGUE_VANISHED_SERVICES || bytes > maxBytes) {
      forget(oldestFirst.keySet().iterator().next());
    }
  }

  private void forget(ServiceName service) {
    Change departure = oldestFirst.remove(service);
    if (departure != null) {
      byName.remove(service.key());
      bytes -= departure.sizeBytes();
    }
  }

  long bytes() {
    return bytes;
  }

  PersistentTree<Change> freeze() {
    return byName.freeze();
  }
}

package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The control keys that the catalogue holds. One that applies to an instance is always here, and
 * counts in the share of its namespace. The others, the orphans, have a limit of their own, beyond
 * which the oldest are evicted. An evicted key stays in the store, and is read from there if its
 * instance returns. For one thread.
 */
final class ControlTable {

  private final long maxOrphanBytes;
  private final TreeEditor<Control> byKey = PersistentTree.<Control>empty().edit();

  /** The size of each orphan, the oldest first. */
  private final Map<InstanceName, Integer> orphans = new LinkedHashMap<>();

  private long orphanBytes;
  private NamespaceSet evictedIn = NamespaceSet.EMPTY;

  ControlTable(long maxOrphanBytes) {
    this.maxOrphanBytes = maxOrphanBytes;
  }

  /** Returns whether no instance can have a control key. */
  boolean isEmpty() {
    return byKey.size() == 0 && evictedIn.isEmpty();
  }

  @Nullable Control get(byte[] key) {
    return byKey.get(key);
  }

  TreeReader<Control> values() {
    return byKey;
  }

  /** Adds or replaces a control key. */
  void put(Control control, boolean orphaned) {
    InstanceName name = control.name();
    removeOrphan(name);
    byKey.put(keyOf(name), control);
    if (orphaned) {
      orphans.put(name, control.sizeBytes());
      orphanBytes += control.sizeBytes();
    }
    while (orphanBytes > maxOrphanBytes) {
      InstanceName oldest = orphans.keySet().iterator().next();
      remove(oldest);
      evictedIn = evictedIn.with(oldest.service().namespace());
    }
  }

  void remove(InstanceName name) {
    removeOrphan(name);
    byKey.remove(keyOf(name));
  }

  private void removeOrphan(InstanceName name) {
    Integer bytes = orphans.remove(name);
    orphanBytes -= bytes == null ? 0 : bytes;
  }

  static byte[] keyOf(InstanceName name) {
    return name.controlKey().getBytes(UTF_8);
  }

  /** Returns the namespaces in which the store may have control keys that are not here. */
  NamespaceSet evictedIn() {
    return evictedIn;
  }

  /** Forgets the evictions, before all control keys are put again. */
  void beginReload() {
    evictedIn = NamespaceSet.EMPTY;
  }

  long orphanBytes() {
    return orphanBytes;
  }

  PersistentTree<Control> publish() {
    return byKey.freeze();
  }
}

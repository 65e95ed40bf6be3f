package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The overrides that the catalog keeps in memory. An override that applies to an instance is always
 * present, and counts toward its namespace's share. Orphaned overrides have a separate limit,
 * beyond which the oldest are evicted. An evicted override remains in the store, and is read from
 * there if its instance returns. Not thread-safe.
 */
final class OverrideTable {

  private final long maxOrphanBytes;
  private final TreeEditor<InstanceOverride> byKey =
      PersistentTree.<InstanceOverride>empty().edit();

  /** The size of each orphaned override, oldest first. */
  private final Map<InstanceName, Integer> orphans = new LinkedHashMap<>();

  private long orphanBytes;
  private NamespaceSet evictedIn = NamespaceSet.EMPTY;

  OverrideTable(long maxOrphanBytes) {
    this.maxOrphanBytes = maxOrphanBytes;
  }

  /** Returns whether there are no overrides at all, including evicted ones. */
  boolean isEmpty() {
    return byKey.size() == 0 && evictedIn.isEmpty();
  }

  @Nullable InstanceOverride get(byte[] key) {
    return byKey.get(key);
  }

  TreeReader<InstanceOverride> values() {
    return byKey;
  }

  /** Adds or replaces an override, and evicts the oldest orphans if they exceed their limit. */
  void put(InstanceOverride override, boolean orphaned) {
    InstanceName name = override.name();
    removeOrphan(name);
    byKey.put(keyOf(name), override);
    if (orphaned) {
      orphans.put(name, override.sizeBytes());
      orphanBytes += override.sizeBytes();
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
    return name.overrideKey().getBytes(UTF_8);
  }

  /** Returns the namespaces in which the store may contain overrides that are not in this table. */
  NamespaceSet evictedIn() {
    return evictedIn;
  }

  /** Forgets past evictions, because all overrides are about to be put again. */
  void beginReload() {
    evictedIn = NamespaceSet.EMPTY;
  }

  long orphanBytes() {
    return orphanBytes;
  }

  PersistentTree<InstanceOverride> freeze() {
    return byKey.freeze();
  }
}

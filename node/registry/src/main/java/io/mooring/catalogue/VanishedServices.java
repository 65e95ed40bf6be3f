package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.base.Limits;
import java.util.Arrays;

/**
 * For each service that has no instances left, remembers the change that removed its last instance.
 * It learns of that change by observing it, or from the {@link DepartureLog}, which survives a
 * restart and is the same on all members. When full, it evicts the oldest entry of the namespace
 * that uses the most memory. Not thread-safe.
 */
final class VanishedServices {

  private final long maxBytes;
  private final EvictionGroups<Namespace> namespaces = new EvictionGroups<>();
  private final TreeEditor<Change> byName = PersistentTree.<Change>empty().edit();
  private long bytes;

  VanishedServices(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Records a change. {@code empty} is whether it left the service without instances. */
  void record(Change change, boolean empty) {
    if (byName.size() > 0) {
      forget(change.service().key());
    }
    if (empty) {
      Change departure = change.summary();
      byName.put(departure.service().key(), departure);
      namespaces.add(departure.service().namespace(), positionOf(departure), departure.sizeBytes());
      bytes += departure.sizeBytes();
    }
    while (byName.size() > Limits.CATALOGUE_VANISHED_SERVICES || bytes > maxBytes) {
      byte[] position = namespaces.oldestOfLargest();
      forget(Arrays.copyOfRange(position, Long.BYTES, position.length));
    }
  }

  /**
   * Records a logged departure from a service that has no instances now, unless a later one is
   * known. A removal that a reload found has the reload's revision, and no cause or true time, so
   * the logged departure of the same instance replaces it.
   */
  void recordLogged(Change departure) {
    Change known = byName.get(departure.service().key());
    if (known == null
        || departure.revision() >= known.revision()
        || (Arrays.equals(departure.instance().key(), known.instance().key())
            && departure.revision() > known.instance().modRevision())) {
      record(departure, true);
    }
  }

  private void forget(byte[] name) {
    Change departure = byName.remove(name);
    if (departure != null) {
      namespaces.remove(
          departure.service().namespace(), positionOf(departure), departure.sizeBytes());
      bytes -= departure.sizeBytes();
    }
  }

  private static byte[] positionOf(Change departure) {
    return DepartureLog.position(departure.revision(), departure.service().key());
  }

  long bytes() {
    return bytes;
  }

  PersistentTree<Change> freeze() {
    return byName.freeze();
  }
}

package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.ChangeHistory;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.eureka.PeerList.Entry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the entries in a server's list that merely echo current or recently removed catalog
 * instances.
 *
 * <p>A restarted server syncs from Mooring's list, whose documents lack the {@code sid} marker that
 * {@link PeerQueue} sets, and then lists those instances as its own. They are therefore matched by
 * the names under which Mooring lists them, regardless of their keys.
 *
 * <p>Each {@link SyncRound} has its own instance, which is confined to its event loop.
 */
final class StaleEntries {

  /** A server that missed a Cancel evicts the instance within four minutes. */
  private static final long MAX_EVICTION_DELAY_MS = TimeUnit.MINUTES.toMillis(5);

  /**
   * The maximum age of a list: a server caches its list for 30 s, and the transfer may take another
   * 30 s.
   */
  private static final long MAX_LIST_AGE_MS = TimeUnit.MINUTES.toMillis(1);

  /** The uppercase application name, and the ID escaped as in the key of a Eureka instance. */
  private record Name(String app, String escapedId) {

    static Name of(Entry entry) {
      return new Name(entry.app(), RegistryAccess.escapeSegment(entry.id()));
    }

    static Name of(ServiceName service, Instance instance) {
      String id =
          isEurekaInstance(instance) ? instance.id() : RegistryAccess.escapeSegment(instance.id());
      return new Name(InstanceDocuments.appOf(service), id);
    }
  }

  private final RegistryAccess registry;
  private final Namespace namespace;
  private final Set<Name> otherApiInstances = new HashSet<>();
  private final Map<Name, Change> latestChanges = new HashMap<>();

  /** The history position of the first change that is not yet in {@link #latestChanges}. */
  private long nextChange;

  StaleEntries(RegistryAccess registry, Namespace namespace) {
    this.registry = registry;
    this.namespace = namespace;
    for (Service service : registry.view().servicesOf(namespace)) {
      for (Instance instance : service.allInstances()) {
        if (!isEurekaInstance(instance)) {
          otherApiInstances.add(Name.of(service.fullName(), instance));
        }
      }
    }
  }

  private static boolean isEurekaInstance(Instance instance) {
    return InstanceDetails.Summary.of(instance) != null;
  }

  /**
   * Returns whether an instance with this name was registered through another API when the round
   * started.
   */
  boolean belongsToOtherApi(Entry entry) {
    return otherApiInstances.contains(Name.of(entry));
  }

  /**
   * Returns whether the instance was registered directly with Mooring, not by a peer, and was
   * recently removed.
   */
  boolean wasRemovedLocally(Entry entry) {
    Change change = recentChange(entry, MAX_EVICTION_DELAY_MS);
    if (change == null || change.after() != null) {
      return false;
    }
    InstanceDetails.Summary details = InstanceDetails.Summary.of(change.instance());
    return details == null || details.sender() == Sender.CLIENT;
  }

  /**
   * Returns whether the instance may have changed or been removed here since the server cached its
   * list.
   */
  boolean mayBeOutdated(Entry entry) {
    return recentChange(entry, MAX_LIST_AGE_MS) != null;
  }

  /**
   * Returns the instance's latest change, or null if there is none within {@code maxAgeMs} or the
   * entry is newer.
   */
  private @Nullable Change recentChange(Entry entry, long maxAgeMs) {
    readHistory();
    Change change = latestChanges.get(Name.of(entry));
    // Use the absolute value, because the clock may have been set back.
    if (change == null || Math.abs(registry.unixMs() - change.unixMs()) > maxAgeMs) {
      return null;
    }
    return entry.dirtyMs() > InstanceDocuments.dirtyMsOf(change.instance()) ? null : change;
  }

  /** Catches up with the history, because instances keep changing while the round runs. */
  private void readHistory() {
    ChangeHistory history = registry.view().history();
    for (long number = Math.max(nextChange, history.start()); number < history.end(); number++) {
      Change change = history.get(number);
      if (change.service().namespace().equals(namespace)) {
        latestChanges.put(Name.of(change.service(), change.instance()), change);
      }
    }
    nextChange = history.end();
  }
}

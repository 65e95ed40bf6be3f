package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.History;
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
 * Recognizes the entries of a server's list that only repeat what the catalogue has, or had.
 *
 * <p>A server that restarts takes Mooring's list, whose documents lack the mark that {@link
 * PeerQueue} sets, and then lists those instances like its own. So they are matched by the names
 * that Mooring's list gives them, whatever their keys are.
 *
 * <p>One for each {@link CopyRound}, and confined to its loop.
 */
final class StaleEntries {

  /** A server that has missed a Cancel evicts the instance within four minutes. */
  private static final long EVICTION_MS = TimeUnit.MINUTES.toMillis(5);

  /** A server caches a list for 30 s, and the list may take as long to arrive. */
  private static final long LIST_AGE_MS = TimeUnit.MINUTES.toMillis(1);

  /** The application in upper case, and the id as the key of an Eureka instance has it. */
  private record Name(String app, String escapedId) {

    static Name of(Entry entry) {
      return new Name(entry.app(), RegistryAccess.segment(entry.id()));
    }

    static Name of(ServiceName service, Instance instance) {
      String id = isEurekas(instance) ? instance.id() : RegistryAccess.segment(instance.id());
      return new Name(Documents.appOf(service), id);
    }
  }

  private final RegistryAccess registry;
  private final Namespace namespace;
  private final Set<Name> ofOtherProtocols = new HashSet<>();
  private final Map<Name, Change> latestChanges = new HashMap<>();

  /** The number of the first change of the history that {@link #latestChanges} lacks. */
  private long nextChange;

  StaleEntries(RegistryAccess registry, Namespace namespace) {
    this.registry = registry;
    this.namespace = namespace;
    for (Service service : registry.view().servicesOf(namespace)) {
      for (Instance instance : service.allInstances()) {
        if (!isEurekas(instance)) {
          ofOtherProtocols.add(Name.of(service.fullName(), instance));
        }
      }
    }
  }

  private static boolean isEurekas(Instance instance) {
    return InstanceDetails.Summary.of(instance) != null;
  }

  /** Returns whether another protocol had an instance of this name when the round began. */
  boolean isOfOtherProtocol(Entry entry) {
    return ofOtherProtocols.contains(Name.of(entry));
  }

  /** Returns whether the instance was registered here, not by a peer, and has recently left. */
  boolean hasLeftHere(Entry entry) {
    Change change = changeSince(entry, EVICTION_MS);
    if (change == null || change.after() != null) {
      return false;
    }
    InstanceDetails.Summary details = InstanceDetails.Summary.of(change.instance());
    return details == null || details.sender() == Sender.CLIENT;
  }

  /** Returns whether the instance has changed or left since the server may have cached its list. */
  boolean mayBeOutdated(Entry entry) {
    return changeSince(entry, LIST_AGE_MS) != null;
  }

  /** Returns the instance's latest change; null if that is too old, or the entry is newer. */
  private @Nullable Change changeSince(Entry entry, long maxAgeMs) {
    readHistory();
    Change change = latestChanges.get(Name.of(entry));
    // The absolute value, since the clock may have been set back.
    if (change == null || Math.abs(registry.unixMs() - change.unixMs()) > maxAgeMs) {
      return null;
    }
    return entry.dirtyMs() > Documents.dirtyMsOf(change.instance()) ? null : change;
  }

  /** Instances also change while the round runs. */
  private void readHistory() {
    History history = registry.view().history();
    for (long number = Math.max(nextChange, history.start()); number < history.end(); number++) {
      Change change = history.get(number);
      if (change.service().namespace().equals(namespace)) {
        latestChanges.put(Name.of(change.service(), change.instance()), change);
      }
    }
    nextChange = history.end();
  }
}

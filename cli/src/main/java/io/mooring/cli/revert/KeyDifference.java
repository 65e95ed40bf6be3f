package io.mooring.cli.revert;

import io.mooring.client.Bytes;
import io.mooring.client.KeyValue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A key that differs between the current and the earlier state, and how a revert handles it.
 *
 * @param current the current value, or null if the key does not exist
 * @param earlier the earlier value, or null if the key did not exist
 * @param modRevision the key's current mod revision, or 0 if it does not exist
 */
record KeyDifference(
    Action action, Bytes key, @Nullable Bytes current, @Nullable Bytes earlier, long modRevision) {

  enum Action {
    /** The key has been deleted, and will be recreated. */
    RESTORE,
    /** The key will be reset to its earlier value. */
    CHANGE,
    /** The key did not exist in the earlier state, and will be deleted. */
    DELETE,
    /** The key did not exist in the earlier state, and will be kept. */
    KEEP,
    /** The key has or had a lease. Writing it could resurrect a dead instance or break a lock. */
    SKIP_LEASED,
    /**
     * The key is one of Mooring's internal records, or is tied to one. See {@link ProtectedKeys}.
     */
    SKIP_OWN,
    /** The key is or was locked through the Consul API. */
    SKIP_LOCKED,
    /** The key may be locked, but the user lacks the permission to check. */
    SKIP_UNCHECKED;

    boolean writes() {
      return this == RESTORE || this == CHANGE || this == DELETE;
    }

    /** Returns the action's name in the output. */
    String label() {
      return writes() || this == KEEP ? name().toLowerCase(Locale.ROOT) : "skip";
    }
  }

  KeyDifference with(Action other) {
    return new KeyDifference(other, key, current, earlier, modRevision);
  }

  /** A version of a key, read from a store or a backup. */
  record Version(Bytes key, Bytes value, long lease, long modRevision) {

    static Version of(KeyValue stored) {
      return new Version(stored.key(), stored.value(), stored.lease(), stored.modRevision());
    }
  }

  /** Compares two states, each sorted by key. Only the differences are kept in memory. */
  static List<KeyDifference> between(
      Iterator<Version> currentKeys, Iterator<Version> earlierKeys, boolean deleteNewer) {
    List<KeyDifference> differences = new ArrayList<>();
    Version current = next(currentKeys);
    Version earlier = next(earlierKeys);
    while (true) {
      if (current != null && (earlier == null || current.key.compareTo(earlier.key) < 0)) {
        Action action = unlessLeased(current, deleteNewer ? Action.DELETE : Action.KEEP);
        differences.add(
            new KeyDifference(action, current.key, current.value, null, current.modRevision));
        current = next(currentKeys);
      } else if (earlier == null) {
        return differences;
      } else if (current == null || current.key.compareTo(earlier.key) > 0) {
        Action action = unlessLeased(earlier, Action.RESTORE);
        differences.add(new KeyDifference(action, earlier.key, null, earlier.value, 0));
        earlier = next(earlierKeys);
      } else {
        if (!current.value.equals(earlier.value)) {
          Action action = unlessLeased(current, unlessLeased(earlier, Action.CHANGE));
          differences.add(
              new KeyDifference(
                  action, current.key, current.value, earlier.value, current.modRevision));
        }
        current = next(currentKeys);
        earlier = next(earlierKeys);
      }
    }
  }

  private static Action unlessLeased(Version version, Action action) {
    return version.lease == 0 ? action : Action.SKIP_LEASED;
  }

  private static @Nullable Version next(Iterator<Version> keys) {
    return keys.hasNext() ? keys.next() : null;
  }
}

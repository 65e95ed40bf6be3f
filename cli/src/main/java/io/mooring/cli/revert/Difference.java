package io.mooring.cli.revert;

import io.mooring.client.Bytes;
import io.mooring.client.KeyValue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A key whose value is not what it was, and what a revert does about it.
 *
 * @param current null if the key does not exist
 * @param earlier null if it did not exist
 * @param modRevision of the current value; 0 if there is none
 */
record Difference(
    Action action, Bytes key, @Nullable Bytes current, @Nullable Bytes earlier, long modRevision) {

  enum Action {
    /** The key has been deleted, and is written again. */
    RESTORE,
    /** The key gets its earlier value. */
    CHANGE,
    /** The key is newer, and is deleted. */
    DELETE,
    /** The key is newer, and stays. */
    KEEP,
    /** The key has or had a lease. Writing it would bring back a dead instance, or break a lock. */
    SKIP_LEASED,
    /** The key is a record of Mooring, or belongs to one. See {@link ProtectedKeys}. */
    SKIP_OWN,
    /** The key is or was locked through Consul's API. */
    SKIP_LOCKED,
    /** The key may be locked, and the user may not read whether it is. */
    SKIP_UNCHECKED;

    boolean writes() {
      return this == RESTORE || this == CHANGE || this == DELETE;
    }

    /** Returns its name in the output. */
    String word() {
      return writes() || this == KEEP ? name().toLowerCase(Locale.ROOT) : "skip";
    }
  }

  Difference with(Action other) {
    return new Difference(other, key, current, earlier, modRevision);
  }

  /** A key with its value, from a store or from a backup. */
  record Version(Bytes key, Bytes value, long lease, long modRevision) {

    static Version of(KeyValue stored) {
      return new Version(stored.key(), stored.value(), stored.lease(), stored.modRevision());
    }
  }

  /**
   * Compares two states, each in the order of its keys. Only the differences are kept in memory.
   */
  static List<Difference> between(
      Iterator<Version> currentKeys, Iterator<Version> earlierKeys, boolean deleteNewer) {
    List<Difference> differences = new ArrayList<>();
    Version current = next(currentKeys);
    Version earlier = next(earlierKeys);
    while (true) {
      if (current != null && (earlier == null || current.key.compareTo(earlier.key) < 0)) {
        Action action = unlessLeased(current, deleteNewer ? Action.DELETE : Action.KEEP);
        differences.add(
            new Difference(action, current.key, current.value, null, current.modRevision));
        current = next(currentKeys);
      } else if (earlier == null) {
        return differences;
      } else if (current == null || current.key.compareTo(earlier.key) > 0) {
        Action action = unlessLeased(earlier, Action.RESTORE);
        differences.add(new Difference(action, earlier.key, null, earlier.value, 0));
        earlier = next(earlierKeys);
      } else {
        if (!current.value.equals(earlier.value)) {
          Action action = unlessLeased(current, unlessLeased(earlier, Action.CHANGE));
          differences.add(
              new Difference(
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

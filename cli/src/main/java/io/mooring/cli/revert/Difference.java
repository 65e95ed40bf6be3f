package io.mooring.cli.revert;

import io.mooring.client.Bytes;
import io.mooring.client.KeyValue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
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
    SKIP;

    boolean writes() {
      return this != KEEP && this != SKIP;
    }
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
    return version.lease == 0 ? action : Action.SKIP;
  }

  private static @Nullable Version next(Iterator<Version> keys) {
    return keys.hasNext() ? keys.next() : null;
  }
}

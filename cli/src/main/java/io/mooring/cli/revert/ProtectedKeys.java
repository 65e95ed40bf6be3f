package io.mooring.cli.revert;

import io.mooring.cli.revert.Difference.Action;
import io.mooring.cli.revert.Difference.Version;
import io.mooring.client.Bytes;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringException;
import io.mooring.client.internal.NamespaceKeys;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the keys that a revert leaves alone although they have no lease:
 *
 * <ul>
 *   <li>Mooring's own records, such as sessions, drains and the marks of exactly-once writes. They
 *       change together with each other and with leases, which a revert does not bring back.
 *   <li>A value of Consul's KV that is or was locked. The lock is in one of those records.
 *   <li>The key of an instance that is or was on standby. Its status moves an instance between two
 *       keys, and the other is one of those records.
 * </ul>
 *
 * A lock or a move also writes the key itself. So one that happens during the revert is a conflict.
 */
final class ProtectedKeys {

  // As in OwnKeys of Consul's dialect, which this module has only at run time.
  private static final String CONSUL_RECORDS = "/mooring/consul/";
  private static final String CONSUL_METAS = CONSUL_RECORDS + "meta";
  private static final String CONSUL_VALUES = "/consul/kv/";

  /** The flags of the key in which Consul's clients list the holders of a semaphore. */
  private static final long SEMAPHORE_FLAGS = 0xe0f69a2baa414de0L;

  /** The keys of a store at one revision, or of a backup. */
  @FunctionalInterface
  interface State {
    /** Returns those of a range, in order. */
    Iterator<Version> scan(KeyRange range);
  }

  /**
   * The records of a directory, in either state.
   *
   * @param names their keys without the directory
   * @param readable false if the user lacks the permission
   */
  private record Records(Set<String> names, boolean readable) {}

  private final List<State> states;

  /** Each directory is read when the first key needs it. */
  private final Map<String, Records> recordsByDirectory = new HashMap<>();

  /** Both states must have the {@link #isOwnRecord own records}, whatever range is reverted. */
  ProtectedKeys(State current, State earlier) {
    this.states = List.of(current, earlier);
  }

  static boolean isOwnRecord(Bytes key) {
    String text = key.toString();
    NamespaceKeys namespace = NamespaceKeys.ofKey(text);
    String root = namespace.root();
    return Stream.of(root + NamespaceKeys.RESERVED, root + CONSUL_RECORDS, namespace.clients())
        .anyMatch(text::startsWith);
  }

  /** Returns a difference as it is, or with the reason to skip it. */
  Difference protect(Difference difference) {
    Bytes key = difference.key();
    if (isOwnRecord(key)) {
      return difference.with(Action.SKIP_OWN);
    }
    if (!difference.action().writes()) {
      return difference;
    }
    String text = key.toString();
    NamespaceKeys namespace = NamespaceKeys.ofKey(text);
    String values = namespace.root() + CONSUL_VALUES;
    if (text.startsWith(values)) {
      Records locks = records(CONSUL_METAS + values, ProtectedKeys::isLock);
      if (!locks.readable) {
        return difference.with(Action.SKIP_UNCHECKED);
      }
      if (locks.names.contains(text.substring(values.length()))) {
        return difference.with(Action.SKIP_LOCKED);
      }
    } else if (text.startsWith(namespace.serving())) {
      // A user who may not read these is no user of the registry, and has other keys here.
      Records standby = records(namespace.standby(), any -> true);
      if (standby.names.contains(text.substring(namespace.serving().length()))) {
        return difference.with(Action.SKIP_OWN);
      }
    }
    return difference;
  }

  private Records records(String directory, Predicate<Version> wanted) {
    return recordsByDirectory.computeIfAbsent(directory, absent -> read(directory, wanted));
  }

  private Records read(String directory, Predicate<Version> wanted) {
    Set<String> names = new HashSet<>();
    try {
      for (State state : states) {
        for (Iterator<Version> found = state.scan(KeyRange.prefix(directory)); found.hasNext(); ) {
          Version record = found.next();
          if (wanted.test(record)) {
            names.add(record.key().toString().substring(directory.length()));
          }
        }
      }
      return new Records(names, true);
    } catch (MooringException e) {
      if (e.reason() != MooringException.Reason.PERMISSION_DENIED) {
        throw e;
      }
      return new Records(names, false);
    }
  }

  private static boolean isLock(Version meta) {
    try {
      JsonObject fields = new JsonObject(meta.value().toString());
      return (fields.getValue("session") instanceof String session && !session.isEmpty())
          || (fields.getValue("flags") instanceof Long flags && flags == SEMAPHORE_FLAGS);
    } catch (DecodeException e) {
      return false; // the dialect has not written it
    }
  }
}

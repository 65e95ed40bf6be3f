package io.mooring.cli.revert;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.cli.revert.KeyDifference.Action;
import io.mooring.cli.revert.KeyDifference.Version;
import io.mooring.client.Bytes;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringException;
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
 * Identifies the keys that a revert skips even though they have no lease:
 *
 * <ul>
 *   <li>Mooring's internal records, such as sessions, drains and exactly-once write markers. They
 *       must stay consistent with each other and with leases, which a revert does not restore.
 *   <li>Consul KV entries that are or were locked. The lock is stored in an internal record.
 *   <li>The key of an instance that is or was on standby. A status change moves an instance between
 *       two keys, and the standby key is an internal record.
 * </ul>
 *
 * <p>Locking or moving a key also writes the key itself, so doing either during a revert is
 * detected as a conflict.
 */
final class ProtectedKeys {

  // Copied from ConsulKeys, because the Consul API is only a run-time dependency of this module.
  private static final String CONSUL_RECORDS = "/mooring/consul/";
  private static final String CONSUL_METAS = CONSUL_RECORDS + "meta";
  private static final String CONSUL_VALUES = "/consul/kv/";

  /** The flags value of the key in which Consul clients list a semaphore's holders. */
  private static final long SEMAPHORE_FLAGS = 0xe0f69a2baa414de0L;

  /** The keys of a store at one revision, or of a backup. */
  @FunctionalInterface
  interface State {
    /** Returns the keys in a range, in key order. */
    Iterator<Version> scan(KeyRange range);
  }

  /**
   * The internal records under one prefix, from both states.
   *
   * @param names the record keys, without the prefix
   * @param readable false if the user lacks permission to read them
   */
  private record Records(Set<String> names, boolean readable) {}

  private final List<State> states;

  /** Loaded lazily, when the first key needs a prefix's records. */
  private final Map<String, Records> recordsByDirectory = new HashMap<>();

  /**
   * Both states must include the {@link #isInternalRecord internal records}, regardless of the
   * range being reverted.
   */
  ProtectedKeys(State current, State earlier) {
    this.states = List.of(current, earlier);
  }

  static boolean isInternalRecord(Bytes key) {
    String text = key.toString();
    NamespaceKeys namespace = NamespaceKeys.ofKey(text);
    String root = namespace.root();
    return Stream.of(root + NamespaceKeys.RESERVED, root + CONSUL_RECORDS, namespace.clients())
        .anyMatch(text::startsWith);
  }

  /**
   * If the key is protected, returns the difference with a skip action. Otherwise returns it
   * unchanged.
   */
  KeyDifference protect(KeyDifference difference) {
    Bytes key = difference.key();
    if (isInternalRecord(key)) {
      return difference.with(Action.SKIP_OWN);
    }
    if (!difference.action().writes()) {
      return difference;
    }
    String text = key.toString();
    NamespaceKeys namespace = NamespaceKeys.ofKey(text);
    String valuePrefix = namespace.root() + CONSUL_VALUES;
    if (text.startsWith(valuePrefix)) {
      Records locks = records(CONSUL_METAS + valuePrefix, ProtectedKeys::isLock);
      if (!locks.readable) {
        return difference.with(Action.SKIP_UNCHECKED);
      }
      if (locks.names.contains(text.substring(valuePrefix.length()))) {
        return difference.with(Action.SKIP_LOCKED);
      }
    } else if (text.startsWith(namespace.serving())) {
      // A user who cannot read the standby keys does not use the registry, so these keys are not
      // instances.
      Records standby = records(namespace.standby(), any -> true);
      if (standby.names.contains(text.substring(namespace.serving().length()))) {
        return difference.with(Action.SKIP_OWN);
      }
    }
    return difference;
  }

  private Records records(String directory, Predicate<Version> filter) {
    return recordsByDirectory.computeIfAbsent(directory, absent -> read(directory, filter));
  }

  private Records read(String directory, Predicate<Version> filter) {
    Set<String> names = new HashSet<>();
    try {
      for (State state : states) {
        for (Iterator<Version> found = state.scan(KeyRange.prefix(directory)); found.hasNext(); ) {
          Version record = found.next();
          if (filter.test(record)) {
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
      return false; // not written by the Consul API
    }
  }
}

package io.mooring.read;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.TableCursor;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseKeys;
import io.mooring.machine.View;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.GuardedPrefix;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the keys of leases on a reader thread, for the expiry guard and for delegation. */
public final class LeaseKeysReader implements LeaseKeys {

  /**
   * Classifies a key, by returning the kind that a lease would have if this were its only key.
   * Called on a reader thread.
   */
  @FunctionalInterface
  public interface KeyClassifier {
    Kind classify(Snapshot store, ByteString key);

    /**
     * Returns the region that the key's instance states, in any layout.
     *
     * @return empty if it states none, or null if the key belongs to no instance
     */
    default @Nullable String regionOf(ByteString key) {
      return null;
    }

    /** Returns whether the key is known to belong to an instance, in any layout. */
    default boolean isInstance(ByteString key) {
      return regionOf(key) != null;
    }

    /**
     * Returns the checks that sessions depend on, in any comparable form. Their keys are locks, so
     * a key's kind can change without a write to it.
     */
    default List<?> sessionChecks(Snapshot store) {
      return List.of();
    }
  }

  private final Loop loop;
  private final ReaderPool readers;
  private final Supplier<View> view;
  private final List<GuardedPrefix> prefixes;
  private final KeyClassifier classifier;

  /** Creates a reader whose futures complete on {@code loop}. */
  public LeaseKeysReader(
      Loop loop,
      ReaderPool readers,
      Supplier<View> view,
      List<GuardedPrefix> prefixes,
      KeyClassifier classifier) {
    this.loop = loop;
    this.readers = readers;
    this.view = view;
    this.prefixes = prefixes;
    this.classifier = classifier;
  }

  @Override
  public Future<List<Summary>> lookUp(long[] leaseIds) {
    return readers.submit(loop, () -> read(leaseIds), EtcdError.TOO_MANY_REQUESTS);
  }

  /**
   * Finds the leases that hold a registration and nothing else.
   *
   * @return {@code INSTANCE} or {@code RELAYED_LEASE} for each of those, and {@code LEASE} for all
   *     others
   */
  public Future<List<Kind>> registrationKinds(long[] leaseIds) {
    return readers.submit(
        loop,
        () -> {
          try (Snapshot snapshot = view.get().engine().snapshot()) {
            return Arrays.stream(leaseIds).mapToObj(id -> registrationKind(snapshot, id)).toList();
          }
        },
        EtcdError.TOO_MANY_REQUESTS);
  }

  /** See {@link KeyClassifier#sessionChecks}. */
  public Future<List<?>> sessionChecks() {
    return readers.submit(
        loop,
        () -> {
          try (Snapshot snapshot = view.get().engine().snapshot()) {
            return classifier.sessionChecks(snapshot);
          }
        },
        EtcdError.TOO_MANY_REQUESTS);
  }

  private Kind registrationKind(Snapshot snapshot, long leaseId) {
    Kind result = Kind.LEASE;
    try (TableCursor rows =
        LeaseRows.attachments(snapshot, leaseId, LeaseRows.emptyValue(), null)) {
      while (rows.next()) {
        ByteString key = ByteString.copyFrom(LeaseRows.attachedKey(rows.key()));
        Kind kind = classify(snapshot, key, lockSuffix(leaseId));
        if (kind == Kind.LOCK || (kind == Kind.LEASE && !classifier.isInstance(key))) {
          return Kind.LEASE;
        }
        result =
            kind == Kind.RELAYED_LEASE || result == Kind.RELAYED_LEASE
                ? Kind.RELAYED_LEASE
                : Kind.INSTANCE;
      }
    }
    return result;
  }

  private Kind classify(Snapshot snapshot, ByteString key, ByteString lockSuffix) {
    return key.endsWith(lockSuffix) ? Kind.LOCK : classifier.classify(snapshot, key);
  }

  private List<Summary> read(long[] leaseIds) {
    List<Summary> found = new ArrayList<>(leaseIds.length);
    Map<Group, Long> groupKeys = new HashMap<>();
    try (Snapshot snapshot = view.get().engine().snapshot()) {
      for (long leaseId : leaseIds) {
        found.add(summarize(snapshot, leaseId, groupKeys));
      }
    }
    return found;
  }

  private Summary summarize(Snapshot snapshot, long leaseId, Map<Group, Long> groupKeys) {
    ByteString lockSuffix = lockSuffix(leaseId);
    Set<Kind> kinds = EnumSet.noneOf(Kind.class);
    Map<Group, Integer> ownKeys = new LinkedHashMap<>();
    Set<String> regions = new HashSet<>();
    boolean coversAllKeys = !prefixes.isEmpty();
    try (TableCursor rows =
        LeaseRows.attachments(snapshot, leaseId, LeaseRows.emptyValue(), null)) {
      while (rows.next()) {
        ByteString key = ByteString.copyFrom(LeaseRows.attachedKey(rows.key()));
        kinds.add(classify(snapshot, key, lockSuffix));
        List<GuardedPrefix> rules = GuardedPrefix.matching(prefixes, key);
        for (GuardedPrefix rule : rules) {
          ownKeys.merge(new Group(rule, requireNonNull(rule.groupOf(key))), 1, Integer::sum);
        }
        String region = coversAllKeys ? classifier.regionOf(key) : null;
        if (region != null) {
          regions.add(region);
        } else {
          coversAllKeys &= rules.stream().anyMatch(rule -> !rule.instancesOnly());
        }
      }
    }
    if (!holdsOnlyInstances(kinds)) {
      ownKeys.keySet().removeIf(group -> group.rule().instancesOnly());
    }
    List<Share> shares = new ArrayList<>(ownKeys.size());
    ownKeys.forEach((group, keys) ->
        shares.add(
            new Share(group, keys, groupKeys.computeIfAbsent(group, g -> count(snapshot, g)))));
    return new Summary(
        kindOf(kinds),
        List.copyOf(shares),
        coversAllKeys && !kinds.isEmpty() ? Set.copyOf(regions) : null);
  }

  /**
   * Any unknown key may be a lock in a format of its own, such as Patroni's. A known lock doesn't
   * stop an instance from counting as lost, because that lease expires on time anyway.
   */
  private static boolean holdsOnlyInstances(Set<Kind> keyKinds) {
    return !keyKinds.contains(Kind.LEASE)
        && (keyKinds.contains(Kind.INSTANCE) || keyKinds.contains(Kind.RELAYED_LEASE));
  }

  private static Kind kindOf(Set<Kind> keyKinds) {
    if (keyKinds.contains(Kind.LOCK)) {
      return Kind.LOCK;
    }
    return keyKinds.size() == 1 ? keyKinds.iterator().next() : Kind.LEASE;
  }

  /**
   * Returns the suffix that identifies a lock's key. The Lock and Election services name their keys
   * {@code <name>/<lease id in hex>}. So does the concurrency package of etcd's Go client, which
   * creates such keys with plain transactions.
   */
  private static ByteString lockSuffix(long leaseId) {
    return ByteString.copyFromUtf8("/" + Long.toString(leaseId, 16));
  }

  private static long count(Snapshot snapshot, Group group) {
    byte[] from = group.prefix().toByteArray();
    return snapshot.count(from, prefixEnd(from), Long.MAX_VALUE);
  }

  /**
   * Returns the first key after all keys with a prefix. The last byte cannot be 0xff, because a
   * prefix ends with a slash or with UTF-8 text.
   */
  private static byte[] prefixEnd(byte[] prefix) {
    byte[] end = prefix.clone();
    end[end.length - 1]++;
    return end;
  }
}

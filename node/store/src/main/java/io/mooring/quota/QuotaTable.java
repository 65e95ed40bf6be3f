package io.mooring.quota;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.util.Buffers;
import io.mooring.base.Limits;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps each key to its accounts: one for every quota that covers it, and one for its namespace. A
 * namespace without a quota has an account only while fair shares are measured. The set of quotas
 * is immutable, and accounts carry over to the next table. Thread-safe.
 */
public final class QuotaTable {

  static final QuotaTable EMPTY = new QuotaTable(List.of(), Map.of(), Map.of(), null, new Object());

  /** Additional namespaces share one account, which bounds the heap usage. */
  static final int MAX_NAMESPACES = 4_096;

  private static final QuotaScope OTHER_NAMESPACES = new QuotaScope(true, "(others)");
  private static final int MAX_REPORTED_INVALID = 10;
  private static final int MAX_REPORTED_KEY_BYTES = 300;

  private final List<byte[]> unownedPrefixes;
  private final Map<QuotaScope, QuotaAccount> quotas;
  private final Map<String, String> invalid;
  private final @Nullable Map<QuotaScope, QuotaAccount> namespaces;
  private final @Nullable QuotaAccount defaultQuota;

  private final PrefixIndex prefixes;

  /** Tables that assign every key to the same accounts have the same object here. */
  final Object layout;

  private QuotaTable(
      List<byte[]> unownedPrefixes,
      Map<QuotaScope, QuotaAccount> quotas,
      Map<String, String> invalid,
      @Nullable Map<QuotaScope, QuotaAccount> namespaces,
      Object layout) {
    this.unownedPrefixes = unownedPrefixes;
    this.quotas = quotas;
    this.invalid = invalid;
    this.namespaces = namespaces;
    this.layout = layout;
    defaultQuota = quotas.get(QuotaScope.DEFAULT);
    prefixes =
        new PrefixIndex(
            quotas.values().stream().filter(it -> !it.scope().equals(QuotaScope.DEFAULT)).toList());
  }

  /**
   * Returns the table for the quotas in a snapshot. A namespace keeps its account when it gains or
   * loses a quota, so its fair share still applies during the next scan. Blocks.
   */
  QuotaTable reload(Snapshot snapshot, KeyLayout keys, boolean withShares, long nowNs) {
    List<byte[]> unowned = keys.unownedPrefixes().stream().map(it -> it.getBytes(UTF_8)).toList();
    Map<QuotaScope, QuotaAccount> known = new ConcurrentHashMap<>();
    accounts().forEach(account -> known.put(account.scope(), account));
    Map<QuotaScope, QuotaAccount> loaded = new LinkedHashMap<>();
    Map<String, String> ignored = new LinkedHashMap<>();
    for (KeyRange range : QuotaScope.QUOTA_KEYS) {
      try (VersionCursor cursor = snapshot.range(range.from(), range.to(), Long.MAX_VALUE)) {
        // The second term bounds the work if the directory is full of unrelated keys.
        for (int read = 0; cursor.next() && read < 2 * Limits.QUOTAS; read++) {
          ByteString key = ByteString.copyFrom(cursor.key());
          try {
            QuotaScope scope = QuotaScope.ofQuotaKey(key);
            QuotaLimits limits =
                QuotaLimits.parse(KeyValueCodec.value(Buffers.toArray(cursor.payload())));
            requireRoom(loaded.size());
            QuotaAccount account = known.remove(scope);
            account = account == null ? new QuotaAccount(scope, nowNs) : account;
            account.setLimits(limits, nowNs);
            loaded.put(scope, account);
          } catch (IllegalArgumentException e) {
            if (ignored.size() < MAX_REPORTED_INVALID) {
              ByteString shown = key.substring(0, Math.min(key.size(), MAX_REPORTED_KEY_BYTES));
              ignored.put(
                  shown.toStringUtf8().replaceAll("\\p{Cc}", "?"), String.valueOf(e.getMessage()));
            }
          }
        }
      }
    }
    known.keySet().removeIf(scope -> !scope.isNamespace());
    known.values().forEach(account -> account.setLimits(QuotaLimits.NONE, nowNs));
    if (withShares == hasShares() && loaded.keySet().equals(quotas.keySet())) {
      return new QuotaTable(unowned, loaded, ignored, namespaces, layout);
    }
    return new QuotaTable(unowned, loaded, ignored, withShares ? known : null, new Object());
  }

  /** Throws {@link IllegalArgumentException} unless a put would store a valid quota. */
  public void validate(ByteString key, ByteString value, int earlierPuts) {
    QuotaScope scope = QuotaScope.ofQuotaKey(key);
    QuotaLimits.parse(value);
    if (!quotas.containsKey(scope)) {
      requireRoom(quotas.size() + earlierPuts);
    }
  }

  private static void requireRoom(int count) {
    if (count >= Limits.QUOTAS) {
      throw new IllegalArgumentException(
          "a cluster can have at most " + Limits.QUOTAS + " quotas; delete one first");
    }
  }

  /** Returns whether no key has an account. */
  public boolean isEmpty() {
    return namespaces == null && quotas.isEmpty();
  }

  boolean hasQuotas() {
    return !quotas.isEmpty();
  }

  /** Returns the namespace of each quota that lies within one. */
  Stream<QuotaScope> namespacesWithQuotas() {
    return quotas.keySet().stream().map(QuotaScope::namespace).filter(Objects::nonNull);
  }

  boolean hasSizeLimit() {
    return quotas.values().stream().anyMatch(it -> it.limit(QuotaAccount.Resource.BYTES) > 0);
  }

  boolean hasShares() {
    return namespaces != null;
  }

  /** Returns whether a range contains the key of a quota that is in effect. */
  public boolean hasQuotaKeyIn(KeyRange range) {
    return QuotaScope.QUOTA_KEYS.stream().anyMatch(range::overlaps)
        && quotas.keySet().stream().anyMatch(scope -> range.contains(scope.key().getBytes(UTF_8)));
  }

  /** Returns the reason for ignoring each of the first few invalid quota keys. */
  public Map<String, String> invalid() {
    return invalid;
  }

  /** Returns the accounts that a key counts toward, most specific first. */
  public List<QuotaAccount> accountsOf(byte[] key) {
    return accountsOf(key, /* open= */ false, 0);
  }

  /** Like {@link #accountsOf}, but creates a missing namespace account. Only for the meter. */
  List<QuotaAccount> openAccountsOf(byte[] key, long nowNs) {
    return accountsOf(key, /* open= */ true, nowNs);
  }

  private List<QuotaAccount> accountsOf(byte[] key, boolean open, long nowNs) {
    if (isUnowned(key)) {
      return List.of();
    }
    List<QuotaAccount> byPrefix = prefixes.matches(key);
    QuotaAccount other =
        defaultQuota == null && namespaces == null
            ? null
            : unindexedAccount(QuotaScope.namespaceOf(key), open, nowNs);
    if (other == null) {
      return byPrefix;
    }
    return byPrefix.isEmpty()
        ? List.of(other)
        : Stream.concat(byPrefix.stream(), Stream.of(other)).toList();
  }

  /** Returns a namespace's account, unless it has none or {@link #prefixes} contains it. */
  private @Nullable QuotaAccount unindexedAccount(QuotaScope namespace, boolean open, long nowNs) {
    if (namespaces == null || quotas.containsKey(namespace)) {
      return namespace.equals(QuotaScope.DEFAULT) ? defaultQuota : null;
    }
    QuotaScope scope =
        namespaces.size() < MAX_NAMESPACES || namespaces.containsKey(namespace)
            ? namespace
            : OTHER_NAMESPACES;
    return open
        ? namespaces.computeIfAbsent(scope, first -> new QuotaAccount(scope, nowNs))
        : namespaces.get(scope);
  }

  /** Removes the account of an empty namespace, unless it has a quota. */
  void close(QuotaAccount account) {
    if (namespaces != null) {
      namespaces.remove(account.scope());
    }
  }

  boolean isUnowned(byte[] key) {
    for (byte[] prefix : unownedPrefixes) {
      if (QuotaScope.startsWith(key, prefix)) {
        return true;
      }
    }
    return QuotaScope.isQuotaKey(key);
  }

  /** Returns disjoint ranges, in key order, that contain every key that has an account. */
  List<KeyRange> ranges() {
    if (defaultQuota != null || namespaces != null) {
      return List.of(KeyRange.ofPrefix(ByteString.EMPTY));
    }
    return prefixes.ranges();
  }

  Collection<QuotaAccount> accounts() {
    if (namespaces == null) {
      return quotas.values();
    }
    List<QuotaAccount> all = new ArrayList<>(quotas.values());
    all.addAll(namespaces.values());
    return all;
  }

  /** Returns all quotas, and the namespaces that use at least half of their fair share. */
  public List<QuotaAccount> reported() {
    return accounts().stream()
        .filter(account ->
            quotas.containsKey(account.scope())
                || account.fraction(QuotaAccount.Resource.SHARE) >= 0.5)
        .toList();
  }
}

package io.mooring.quota;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Permission;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.util.Buffers;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.mvcc.KeyRange;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The namespaces for which the store keeps room: those that have a quota, a role that can write, or
 * a key that {@linkplain KeyLayout#claimingPrefixes claims a share}. Other keys claim nothing, so a
 * stray one costs a plain etcd user no space.
 *
 * @param some at most two of them, which is enough to tell who must leave room
 * @param hasNamespaces whether any key is outside the default namespace
 */
record Claimants(List<QuotaScope> some, boolean hasNamespaces) {

  static final Claimants NONE = new Claimants(List.of(), false);

  /** Looks for the claimants. Blocks. */
  static Claimants find(QuotaTable table, AuthTable auth, KeyLayout layout, Snapshot snapshot) {
    Stream<QuotaScope> byRole =
        auth.roleNames().stream()
            .flatMap(
                name -> Objects.requireNonNull(auth.role(name)).getKeyPermissionList().stream())
            .filter(permission -> permission.getPermType() != Permission.Type.READ)
            .map(permission -> KeyRange.of(permission.getKey(), permission.getRangeEnd()))
            .filter(range -> !table.isUnowned(range.from()))
            .flatMap(range -> Stream.ofNullable(QuotaScope.namespaceContaining(range)));
    Stream<QuotaScope> byKey =
        Stream.iterate(QuotaScope.DEFAULT, Objects::nonNull, last -> nextNamespace(last, snapshot))
            .limit(QuotaTable.MAX_NAMESPACES)
            .filter(namespace ->
                layout.claimingPrefixes().stream()
                    .map(prefix -> ByteString.copyFromUtf8(namespace.root() + prefix))
                    .anyMatch(prefix -> firstKey(KeyRange.ofPrefix(prefix), snapshot) != null));
    return new Claimants(
        Stream.concat(table.namespacesWithQuotas(), Stream.concat(byRole, byKey))
            .distinct()
            .limit(2)
            .toList(),
        firstKey(QuotaScope.NAMESPACE_KEYS, snapshot) != null);
  }

  /** Returns the next namespace that has keys, or null. The default namespace comes first. */
  private static @Nullable QuotaScope nextNamespace(QuotaScope last, Snapshot snapshot) {
    KeyRange all = QuotaScope.NAMESPACE_KEYS;
    byte[] from =
        last.equals(QuotaScope.DEFAULT) ? all.from() : (last.root() + '0').getBytes(UTF_8);
    for (int skipped = 0; skipped < QuotaTable.MAX_NAMESPACES; skipped++) {
      byte[] key = firstKey(new KeyRange(from, all.to(), false), snapshot);
      if (key == null) {
        break;
      }
      QuotaScope namespace = QuotaScope.namespaceOf(key);
      if (!namespace.equals(QuotaScope.DEFAULT)) {
        return namespace;
      }
      // Skip this directory, which is not a namespace. The character after a slash is 0.
      int slash = new String(key, ISO_8859_1).indexOf('/', all.from().length);
      from = slash < 0 ? KeyRange.successor(key) : Arrays.copyOf(key, slash + 1);
      if (slash >= 0) {
        from[slash] = '0';
      }
    }
    return null;
  }

  private static byte @Nullable [] firstKey(KeyRange range, Snapshot snapshot) {
    try (VersionCursor cursor = snapshot.range(range.from(), range.to(), Long.MAX_VALUE)) {
      return cursor.next() ? Buffers.toArray(cursor.key()) : null;
    }
  }

  /** Returns whether a namespace must leave room, because another one claims it. */
  boolean limit(QuotaScope namespace) {
    return some.stream().anyMatch(claimant -> !claimant.equals(namespace));
  }

  /** Returns whether any namespace that may have keys must leave room. */
  boolean limitAny() {
    return hasNamespaces ? !some.isEmpty() : limit(QuotaScope.DEFAULT);
  }
}

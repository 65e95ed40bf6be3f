package io.mooring.read;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.TableCursor;
import io.mooring.error.EtcdError;
import io.mooring.eventloop.Loop;
import io.mooring.lease.GuardedPrefix;
import io.mooring.lease.PrefixShares;
import io.mooring.machine.View;
import io.mooring.machine.lease.LeaseRows;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Counts the keys of leases under the guarded prefixes on a reader thread, for the expiry guard.
 */
public final class PrefixShareReader implements PrefixShares {

  private final Loop loop;
  private final ReaderPool readers;
  private final Supplier<View> view;
  private final List<GuardedPrefix> prefixes;

  /** Creates the reader of the lease clock's loop, where its futures complete. */
  public PrefixShareReader(
      Loop loop, ReaderPool readers, Supplier<View> view, List<GuardedPrefix> prefixes) {
    this.loop = loop;
    this.readers = readers;
    this.view = view;
    this.prefixes = prefixes;
  }

  @Override
  public Future<List<List<Share>>> of(long[] leaseIds) {
    return readers.submit(loop, () -> read(leaseIds), EtcdError.TOO_MANY_REQUESTS);
  }

  private List<List<Share>> read(long[] leaseIds) {
    List<List<Share>> found = new ArrayList<>(leaseIds.length);
    Map<Group, Long> groupKeys = new HashMap<>();
    try (Snapshot snapshot = view.get().engine().snapshot()) {
      for (long leaseId : leaseIds) {
        List<Share> shares = new ArrayList<>();
        for (Map.Entry<Group, Integer> keys : keysByGroup(snapshot, leaseId).entrySet()) {
          long all = groupKeys.computeIfAbsent(keys.getKey(), group -> count(snapshot, group));
          shares.add(new Share(keys.getKey(), keys.getValue(), all));
        }
        found.add(List.copyOf(shares));
      }
    }
    return found;
  }

  private Map<Group, Integer> keysByGroup(Snapshot snapshot, long leaseId) {
    Map<Group, Integer> keys = new LinkedHashMap<>();
    for (GuardedPrefix rule : prefixes) {
      byte[] from = rule.prefix().toByteArray();
      try (TableCursor rows = LeaseRows.attachments(snapshot, leaseId, from, end(from))) {
        while (rows.next()) {
          ByteString prefix = rule.groupOf(LeaseRows.attachedKey(rows.key()));
          if (prefix != null) {
            keys.merge(new Group(rule, prefix), 1, Integer::sum);
          }
        }
      }
    }
    return keys;
  }

  private static long count(Snapshot snapshot, Group group) {
    byte[] from = group.prefix().toByteArray();
    return snapshot.count(from, end(from), Long.MAX_VALUE);
  }

  /**
   * Returns the first key above a prefix. A prefix ends with a slash or with UTF-8 text, so never
   * with 0xff.
   */
  private static byte[] end(byte[] prefix) {
    byte[] end = prefix.clone();
    end[end.length - 1]++;
    return end;
  }
}

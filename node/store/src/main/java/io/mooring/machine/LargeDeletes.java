package io.mooring.machine;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.DeleteTarget;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * Predicts whether a command may delete many keys, before it is applied. The result only decides
 * which thread does the work, so compares, alarms and permissions are ignored.
 */
final class LargeDeletes {

  /**
   * The maximum length of the common prefix to try for a lease's keys. Each byte costs one lookup.
   */
  private static final int MAX_PREFIX_BYTES = 64;

  private LargeDeletes() {}

  /**
   * Returns the targets that make a command a large delete: all of its ranges if together they
   * contain at least {@code minKeys} keys, or each of its leases that has at least that many. For
   * most commands, this returns an empty list without reading anything.
   *
   * @param minKeys at least 1; also the maximum number of keys scanned across all ranges, and for
   *     each lease
   * @param smallLeases receives the keys of each lease that has fewer than {@code minKeys}
   */
  static List<DeleteTarget> of(
      Command command,
      VersionReader reader,
      LongPredicate leaseExists,
      int minKeys,
      Map<Long, List<byte[]>> smallLeases) {
    CommandFootprint footprint = CommandFootprint.of(command);
    if (!footprint.hasUnboundedWrites()) {
      return List.of();
    }
    return footprint.deletes().isEmpty()
        ? leaseTargets(footprint.revokedLeases(), reader, leaseExists, minKeys, smallLeases)
        : rangeTargets(footprint.deletes(), reader, minKeys);
  }

  private static List<DeleteTarget> rangeTargets(
      List<DeleteRangeRequest> deletes, VersionReader reader, int minKeys) {
    List<DeleteTarget> targets = new ArrayList<>();
    int found = 0;
    for (DeleteRangeRequest delete : deletes) {
      if (delete.getRangeEnd().isEmpty()) {
        continue;
      }
      KeyRange keys = KeyRange.of(delete.getKey(), delete.getRangeEnd());
      targets.add(DeleteTarget.of(keys));
      try (VersionCursor cursor = reader.range(keys.from(), keys.to(), Long.MAX_VALUE)) {
        while (found < minKeys && cursor.next()) {
          found++;
        }
      }
    }
    return found == minKeys ? targets : List.of();
  }

  private static List<DeleteTarget> leaseTargets(
      List<Long> ids,
      VersionReader reader,
      LongPredicate exists,
      int minKeys,
      Map<Long, List<byte[]>> smallLeases) {
    List<DeleteTarget> targets = new ArrayList<>();
    int found = 0;
    for (long id : ids) {
      if (found > Machine.MAX_EXPIRED_KEYS) {
        break; // applying the command also stops at this limit
      }
      List<byte[]> keys =
          exists.test(id)
              ? LeaseRows.attachedKeys(reader, id, LeaseRows.emptyValue(), minKeys)
              : List.of();
      found += keys.size();
      if (keys.size() == minKeys) {
        targets.add(new DeleteTarget(commonPrefix(reader, id, keys.get(0)), id));
      } else {
        smallLeases.put(id, keys);
      }
    }
    return targets;
  }

  /**
   * Returns a narrow range that contains all of a lease's keys, so that watchers outside it are
   * unaffected.
   */
  private static KeyRange commonPrefix(VersionReader reader, long leaseId, byte[] first) {
    for (int length = Math.min(first.length, MAX_PREFIX_BYTES); ; length--) {
      KeyRange prefix = KeyRange.ofPrefix(ByteString.copyFrom(first, 0, length));
      byte[] end = prefix.to();
      if (end == null || LeaseRows.attachedKeys(reader, leaseId, end, 1).isEmpty()) {
        return prefix;
      }
    }
  }
}

package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.util.Buffers;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Scans the readable keys that are attached to leases. */
final class LeasedKeys {

  /**
   * Scanning this many rows takes about 0.2 s on a reader thread. A row limit, unlike a time limit,
   * keeps the page's content stable.
   */
  private static final int MAX_SCANNED_ROWS = 500_000;

  /** A prefix with more keys is not worth sorting by lease. */
  private static final int MAX_SORTED_KEYS = 10_000;

  /** The keys are sorted on the heap, and a single one can be as large as a request. */
  private static final int MAX_SORTED_BYTES = 2 << 20;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Attachment(long leaseId, byte[] key) {}

  /** Receives attached keys in ascending order of lease ID. */
  @FunctionalInterface
  interface Visitor {
    /** Returns false to stop the scan. */
    boolean visit(long leaseId, byte[] key);
  }

  private LeasedKeys() {}

  /** Visits the leased keys under a prefix, and returns whether the scan was complete. */
  static boolean scan(ReadableKeys keys, ByteString prefix, Visitor visitor) {
    KeyRange range = KeyRange.ofPrefix(prefix);
    boolean fewerKeysThanLeases =
        keys.count(range, keys.newestRevision())
            < Math.min(MAX_SORTED_KEYS, keys.view().leases().size());
    List<Attachment> sorted = fewerKeysThanLeases ? sortByLease(keys, range) : null;
    return sorted == null
        ? scanLeases(keys, prefix, visitor)
        : sorted.stream().allMatch(attachment -> visitor.visit(attachment.leaseId, attachment.key));
  }

  /** Returns the leased keys in a range, or null if they are too large to sort. */
  private static @Nullable List<Attachment> sortByLease(ReadableKeys keys, KeyRange range) {
    List<Attachment> found = new ArrayList<>();
    long bytes = 0;
    for (KeyRange subrange : keys.readableRanges(range)) {
      try (VersionCursor cursor =
          keys.snapshot().range(subrange.from(), subrange.to(), keys.newestRevision())) {
        while (cursor.next()) {
          // A key restored from an etcd backup can name a lease that no longer exists.
          if (keys.view().leases().get(cursor.leaseId()) != null) {
            bytes += cursor.key().remaining();
            if (bytes > MAX_SORTED_BYTES) {
              return null;
            }
            found.add(new Attachment(cursor.leaseId(), Buffers.toArray(cursor.key())));
          }
        }
      }
    }
    found.sort(Comparator.comparingLong(Attachment::leaseId));
    return found;
  }

  private static boolean scanLeases(ReadableKeys keys, ByteString prefix, Visitor visitor) {
    byte[] start = prefix.toByteArray();
    try (TableCursor rows = keys.snapshot().tableScan(Table.LEASE_KEY, new byte[0], null)) {
      for (int scanned = 0; rows.next(); scanned++) {
        if (scanned == MAX_SCANNED_ROWS) {
          return false;
        }
        byte[] key = LeaseRows.attachedKey(rows.key());
        if (key.length >= start.length
            && Arrays.equals(key, 0, start.length, start, 0, start.length)
            && keys.contains(ByteBuffer.wrap(key))
            && !visitor.visit(LeaseRows.attachedLease(rows.key()), key)) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Adds three fields to a lease's row: its first {@code keys}, their total {@code count}, and
   * {@code more} if counting stopped at the limit.
   */
  static JsonObject describe(
      JsonObject lease, ReadableKeys keys, long leaseId, int maxListed, int maxCounted) {
    KeyRows names = new KeyRows(maxListed);
    lease.put("keys", names.json());
    int count = 0;
    for (KeyRange subrange : keys.readableRanges(KeyRange.ofPrefix(ByteString.EMPTY))) {
      try (TableCursor rows =
          LeaseRows.attachments(keys.snapshot(), leaseId, subrange.from(), subrange.to())) {
        for (; rows.next(); count++) {
          if (count == maxCounted) {
            return lease.put("count", count).put("more", true);
          }
          if (!names.isFull()) {
            names.add(ByteString.copyFrom(LeaseRows.attachedKey(rows.key())));
          }
        }
      }
    }
    return lease.put("count", count);
  }
}

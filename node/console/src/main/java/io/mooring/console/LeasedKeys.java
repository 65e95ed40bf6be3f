package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Scans of the readable keys that are attached to leases. */
final class LeasedKeys {

  /** About 0.2 s of a reader thread. A limit in rows keeps what a page shows the same. */
  private static final int MAX_SCANNED = 500_000;

  /** Receives attachments in ascending order of their leases. */
  @FunctionalInterface
  interface Visitor {
    /** Returns false to end the scan. */
    boolean visit(long leaseId, byte[] key);
  }

  private LeasedKeys() {}

  /** Visits the leased keys of a prefix, and returns whether those were all. */
  static boolean scan(ReadableKeys keys, ByteString prefix, Visitor visitor) {
    byte[] start = prefix.toByteArray();
    try (TableCursor rows = keys.snapshot().tableScan(Table.LEASE_KEY, new byte[0], null)) {
      for (int scanned = 0; rows.next(); scanned++) {
        if (scanned == MAX_SCANNED) {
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
   * Gives a lease's row its first {@code keys}, their {@code count}, and {@code more} if the count
   * has stopped at its limit.
   */
  static JsonObject describe(
      JsonObject lease, ReadableKeys keys, long leaseId, int listed, int counted) {
    Rows names = new Rows(listed);
    lease.put("keys", names.json());
    int count = 0;
    for (KeyRange part : keys.within(KeyRange.ofPrefix(ByteString.EMPTY))) {
      try (TableCursor rows =
          LeaseRows.attachments(keys.snapshot(), leaseId, part.from(), part.to())) {
        for (; rows.next(); count++) {
          if (count == counted) {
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

package io.mooring.machine.lease;

import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the rows of the two lease tables. Ids are ordered as signed numbers, so their sign bit is
 * flipped:
 *
 * <pre>
 * LEASE      | id, 8 |            ->  | granted TTL s, 8 | remaining TTL s, 8 | grant index, 8 |
 * LEASE_KEY  | id, 8 | user key | ->  nothing
 * </pre>
 */
public final class LeaseRows {

  private static final byte[] NOTHING = {};
  private static final int VALUE_BYTES = 3 * Long.BYTES;

  private LeaseRows() {}

  /** Returns the key of a lease's row, which is also its key in a {@link LeaseTable}. */
  public static byte[] key(long leaseId) {
    return ByteBuffer.allocate(Long.BYTES).putLong(leaseId ^ Long.MIN_VALUE).array();
  }

  /** Returns the value of a lease's row. */
  public static byte[] value(Lease lease) {
    return ByteBuffer.allocate(VALUE_BYTES)
        .putLong(lease.ttlSeconds())
        .putLong(lease.remainingSeconds())
        .putLong(lease.grantIndex())
        .array();
  }

  /** Decodes the row of a lease. */
  public static Lease lease(byte[] key, byte[] value) {
    Check.that(key.length == Long.BYTES, "lease row key size (L3)", key.length);
    Check.that(value.length == VALUE_BYTES, "lease row value size (L3)", value.length);
    ByteBuffer fields = ByteBuffer.wrap(value);
    long id = ByteBuffer.wrap(key).getLong() ^ Long.MIN_VALUE;
    return new Lease(id, fields.getLong(), fields.getLong(), fields.getLong());
  }

  /** Returns the key of the row that attaches a user key to a lease. */
  public static byte[] attachment(long leaseId, byte[] userKey) {
    return ByteBuffer.allocate(Long.BYTES + userKey.length)
        .putLong(leaseId ^ Long.MIN_VALUE)
        .put(userKey)
        .array();
  }

  /** Returns the user key in the key of an {@link #attachment}. */
  public static byte[] attachedKey(byte[] attachment) {
    return Arrays.copyOfRange(attachment, Long.BYTES, attachment.length);
  }

  /** Returns the empty value of a row that attaches a user key. */
  public static byte[] nothing() {
    return NOTHING;
  }

  /** Returns the lease id in the key of an {@link #attachment}. */
  public static long attachedLease(byte[] attachment) {
    return ByteBuffer.wrap(attachment).getLong() ^ Long.MIN_VALUE;
  }

  /** Returns the keys attached to a lease, in key order. */
  public static List<byte[]> attachedKeys(VersionReader reader, long leaseId) {
    return attachedKeys(reader, leaseId, NOTHING, Integer.MAX_VALUE);
  }

  /** Returns at most {@code limit} of these keys, from a key on, inclusive. */
  public static List<byte[]> attachedKeys(
      VersionReader reader, long leaseId, byte[] from, int limit) {
    List<byte[]> keys = new ArrayList<>();
    try (TableCursor rows = attachments(reader, leaseId, from, null)) {
      while (keys.size() < limit && rows.next()) {
        keys.add(attachedKey(rows.key()));
      }
    }
    return keys;
  }

  /** Tests the keys attached to a lease in key order, until one fails; keeps none of them. */
  public static boolean allAttached(VersionReader reader, long leaseId, Predicate<byte[]> test) {
    try (TableCursor rows = attachments(reader, leaseId, NOTHING, null)) {
      while (rows.next()) {
        if (!test.test(attachedKey(rows.key()))) {
          return false;
        }
      }
    }
    return true;
  }

  /** Opens the attachments of a lease for a range of user keys; its end is null if it has none. */
  public static TableCursor attachments(
      VersionReader reader, long leaseId, byte[] from, byte @Nullable [] to) {
    return reader.tableScan(Table.LEASE_KEY, attachment(leaseId, from), end(leaseId, to));
  }

  /** Returns where the attachments of a lease below a user key end; null is no end in both. */
  public static byte @Nullable [] end(long leaseId, byte @Nullable [] userKey) {
    if (userKey != null) {
      return attachment(leaseId, userKey);
    }
    return leaseId == Long.MAX_VALUE ? null : key(leaseId + 1);
  }
}

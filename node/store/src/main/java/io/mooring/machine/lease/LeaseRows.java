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
 * Encodes the rows of the two lease tables. The sign bit of each ID is flipped, so that IDs sort as
 * signed numbers:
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

  /** Returns the row key for a lease, which is also its key in a {@link LeaseTable}. */
  public static byte[] key(long leaseId) {
    return ByteBuffer.allocate(Long.BYTES).putLong(leaseId ^ Long.MIN_VALUE).array();
  }

  /** Returns the row value for a lease. */
  public static byte[] value(Lease lease) {
    return ByteBuffer.allocate(VALUE_BYTES)
        .putLong(lease.ttlSeconds())
        .putLong(lease.remainingSeconds())
        .putLong(lease.grantIndex())
        .array();
  }

  /** Decodes a lease row. */
  public static Lease decode(byte[] key, byte[] value) {
    Check.that(key.length == Long.BYTES, "invalid lease row key size (L3)", key.length);
    Check.that(value.length == VALUE_BYTES, "invalid lease row value size (L3)", value.length);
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

  /** Extracts the user key from an {@link #attachment} row key. */
  public static byte[] attachedKey(byte[] attachment) {
    return Arrays.copyOfRange(attachment, Long.BYTES, attachment.length);
  }

  /** Returns the value of an {@link #attachment} row, which is empty. */
  public static byte[] emptyValue() {
    return NOTHING;
  }

  /** Extracts the lease ID from an {@link #attachment} row key. */
  public static long attachedLease(byte[] attachment) {
    return ByteBuffer.wrap(attachment).getLong() ^ Long.MIN_VALUE;
  }

  /** Returns the keys attached to a lease, in key order. */
  public static List<byte[]> attachedKeys(VersionReader reader, long leaseId) {
    return attachedKeys(reader, leaseId, NOTHING, Integer.MAX_VALUE);
  }

  /** Returns up to {@code limit} keys attached to a lease, starting at {@code from}, inclusive. */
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

  /**
   * Returns whether all keys attached to a lease pass a test. Visits them in key order without
   * collecting them, and stops at the first failure.
   */
  public static boolean allAttachedMatch(
      VersionReader reader, long leaseId, Predicate<byte[]> test) {
    try (TableCursor rows = attachments(reader, leaseId, NOTHING, null)) {
      while (rows.next()) {
        if (!test.test(attachedKey(rows.key()))) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Opens a cursor over a lease's attachment rows for a range of user keys. {@code to} is null if
   * the range is unbounded.
   */
  public static TableCursor attachments(
      VersionReader reader, long leaseId, byte[] from, byte @Nullable [] to) {
    return reader.tableScan(
        Table.LEASE_KEY, attachment(leaseId, from), attachmentsEnd(leaseId, to));
  }

  /**
   * Returns the exclusive end of a lease's attachment rows for keys below {@code userKey}. Null
   * means unbounded, both as the argument and as the result.
   */
  public static byte @Nullable [] attachmentsEnd(long leaseId, byte @Nullable [] userKey) {
    if (userKey != null) {
      return attachment(leaseId, userKey);
    }
    return leaseId == Long.MAX_VALUE ? null : key(leaseId + 1);
  }
}

package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.machine.lease.LeaseRows;

/**
 * Estimates the heap for the changes of one revision. A revision is one engine commit, so all its
 * rows are in memory at once, and a small request may have very many. Counting stops above a limit.
 */
public final class RevisionCost {

  /** Heap of a change without its key and value: the row, and its places in trees and lists. */
  public static final int CHANGE_BYTES = 180;

  /** Heap of the row that detaches a key from its lease, without the key. */
  private static final int ATTACHMENT_BYTES = 140;

  private final VersionReader reader;
  private final long limitBytes;
  private long bytes;
  private long keys;

  /** Begins an empty revision over the newest state of a reader. */
  public RevisionCost(VersionReader reader, long limitBytes) {
    this.reader = reader;
    this.limitBytes = limitBytes;
  }

  /** Returns a cost that no revision over a state exceeds, apart from the size of its request. */
  public static long upperBound(EngineState state) {
    return state.keyCount() * (CHANGE_BYTES + ATTACHMENT_BYTES) + 2 * state.logicalBytes();
  }

  /** Returns the cost of deleting a key. */
  public static long ofDelete(int keyBytes, boolean leased) {
    return CHANGE_BYTES + (long) keyBytes + (leased ? ATTACHMENT_BYTES + keyBytes : 0);
  }

  /** Adds the delete of a range that is not a single key. */
  public void addDelete(KeyRange range) {
    try (VersionCursor cursor = reader.range(range.from(), range.to(), Long.MAX_VALUE)) {
      while (!exceeded() && cursor.next()) {
        add(ofDelete(cursor.key().remaining(), cursor.leaseId() != 0));
      }
    }
  }

  /** Adds the delete of all keys of a lease. */
  public void addLeaseEnd(long leaseId) {
    try (TableCursor rows = LeaseRows.attachments(reader, leaseId, LeaseRows.nothing(), null)) {
      while (!exceeded() && rows.next()) {
        add(ofDelete(rows.key().length - Long.BYTES, true));
      }
    }
  }

  /** Adds a put with {@code ignore_value}, which writes the stored value again. */
  public void addRewrite(ByteString key) {
    Version stored = exceeded() ? null : reader.get(key.toByteArray(), Long.MAX_VALUE, true);
    byte[] payload = stored == null ? null : stored.payload();
    if (payload != null) {
      add((long) CHANGE_BYTES + key.size() + payload.length);
    }
  }

  private void add(long changeBytes) {
    bytes += changeBytes;
    keys += exceeded() ? 0 : 1;
  }

  /** Returns whether the changes so far cost more than the limit. */
  public boolean exceeded() {
    return bytes > limitBytes;
  }

  /** Returns the number of the first changes that stay within the limit. */
  public long keysWithinLimit() {
    return keys;
  }
}

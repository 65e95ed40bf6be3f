package io.mooring.read;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.View;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Estimates, from above, the disk space that a command takes before it frees any.
 *
 * <ul>
 *   <li>A delete writes a tombstone for each key, into the history and into the index of keys.
 *   <li>An engine on disk keeps a version from before the compact revision only in its index. To
 *       replace such a version, it first copies it for reads at older revisions.
 *   <li>For the same reason a compaction copies the versions before its revision that were replaced
 *       after it. A compaction to the newest revision copies nothing.
 *   <li>A put with {@code ignore_value} writes the stored value again, and a transaction can have
 *       many of them.
 * </ul>
 *
 * <p>A measurement reads keys until the limit is exceeded, so it runs on a reader thread.
 */
public final class DeleteCost {

  /** Two copies of a key, in pages that are not full, or in files that are being merged. */
  private static final int KEY_FACTOR = 3;

  /** LMDB splits a key that is longer than this, and its index gets a level for each part. */
  private static final int LONG_KEY_BYTES = 500;

  private static final int LONG_KEY_FACTOR = 4;

  /** A value just above half a page takes a whole one. */
  private static final int VALUE_FACTOR = 2;

  private static final int ROW_BYTES = 160;

  private final Snapshot snapshot;
  private final boolean copiesVersions;
  private final long limitBytes;
  private long bytes;
  private long keys;

  /**
   * The result of a measurement.
   *
   * @param bytes above the limit if the command does not fit
   * @param keys how many keys fit
   * @param leaseIds of an expiry: those of its leases that fit together
   */
  public record Estimate(long bytes, long keys, List<Long> leaseIds) {}

  private DeleteCost(Snapshot snapshot, boolean copiesVersions, long limitBytes) {
    this.snapshot = snapshot;
    this.copiesVersions = copiesVersions;
    this.limitBytes = limitBytes;
  }

  /** The cost of deleting all keys, which no command exceeds. Reads nothing. */
  public static long ofEverything(View view) {
    EngineState state = view.engine().base().state();
    return (LONG_KEY_FACTOR + 1) * state.logicalBytes() + 2 * ROW_BYTES * state.keyCount();
  }

  /**
   * Measures a delete, a transaction, a compaction, or the end of leases. Blocks.
   *
   * @param skipped leases of an expiry that are known not to fit
   */
  public static Estimate of(Command command, View view, long limitBytes, LongPredicate skipped) {
    try (Snapshot snapshot = view.engine().snapshot()) {
      DeleteCost cost = new DeleteCost(snapshot, !view.engine().heapResident(), limitBytes);
      List<Long> leaseIds = List.of();
      switch (command.getBodyCase()) {
        case DELETE_RANGE -> cost.addRange(command.getDeleteRange());
        case TXN -> cost.addTxn(command.getTxn());
        case LEASE_REVOKE -> cost.addLease(command.getLeaseRevoke().getID());
        case EXPIRE_LEASES ->
            leaseIds = cost.addLeases(command.getExpireLeases().getIdsList(), skipped);
        case COMPACTION -> cost.addCompaction(command.getCompaction().getRevision());
        default -> throw new IllegalArgumentException(command.getBodyCase() + " deletes nothing");
      }
      return new Estimate(cost.bytes, cost.keys, leaseIds);
    }
  }

  private boolean fits() {
    return bytes <= limitBytes;
  }

  private void addRange(DeleteRangeRequest delete) {
    KeyRange range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
    byte[] end = range.point() ? KeyRange.successor(range.from()) : range.to();
    try (VersionCursor cursor = snapshot.range(range.from(), end, Long.MAX_VALUE)) {
      while (fits() && cursor.next()) {
        int keyBytes = cursor.key().remaining();
        if (isCopied(cursor.modRevision())) {
          addCopy(keyBytes, cursor.payload().remaining());
        }
        addTombstone(keyBytes);
      }
    }
  }

  /** The compares may have another result when they are applied, so the larger branch counts. */
  private void addTxn(TxnRequest txn) {
    long bytesBefore = bytes;
    long keysBefore = keys;
    addBranch(txn.getSuccessList());
    if (fits()) {
      long successBytes = bytes;
      long successKeys = keys;
      bytes = bytesBefore;
      keys = keysBefore;
      addBranch(txn.getFailureList());
      if (successBytes > bytes) {
        bytes = successBytes;
        keys = successKeys;
      }
    }
  }

  private void addBranch(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (op.hasRequestDeleteRange()) {
        addRange(op.getRequestDeleteRange());
      } else if (op.getRequestPut().getIgnoreValue()) {
        addRewrite(op.getRequestPut().getKey().toByteArray());
      } else if (op.hasRequestTxn()) {
        addTxn(op.getRequestTxn());
      }
    }
  }

  private void addRewrite(byte[] key) {
    Version version = fits() ? snapshot.get(key, Long.MAX_VALUE, true) : null;
    byte[] value = version == null ? null : version.payload();
    if (value != null) {
      bytes += (long) KEY_FACTOR * (key.length + value.length) + ROW_BYTES;
      keys += fits() ? 1 : 0;
    }
  }

  private void addLease(long leaseId) {
    try (TableCursor rows = LeaseRows.attachments(snapshot, leaseId, LeaseRows.nothing(), null)) {
      while (fits() && rows.next()) {
        byte[] key = LeaseRows.attachedKey(rows.key());
        Version version = copiesVersions ? snapshot.get(key, Long.MAX_VALUE, false) : null;
        if (version != null && isCopied(version.modRevision())) {
          addCopy(key, Long.MAX_VALUE);
        }
        addTombstone(key.length);
      }
    }
  }

  /** Leaves out the leases that do not fit: one large lease must not keep the others alive. */
  private List<Long> addLeases(List<Long> ids, LongPredicate skipped) {
    List<Long> fitting = new ArrayList<>();
    for (long id : ids) {
      if (skipped.test(id)) {
        continue;
      }
      long bytesBefore = bytes;
      addLease(id);
      if (fits()) {
        fitting.add(id);
      } else {
        bytes = bytesBefore;
      }
    }
    return fitting;
  }

  private void addCompaction(long revision) {
    EngineState state = snapshot.state();
    if (!copiesVersions
        || revision <= Math.max(0, state.compactRevision())
        || revision >= state.revision()) {
      return;
    }
    try (ChangeCursor changes = snapshot.changes(revision + 1, state.revision())) {
      while (fits() && changes.next()) {
        byte[] key = new byte[changes.key().remaining()];
        changes.key().duplicate().get(key);
        long before = changes.modRevision() - 1;
        Version replaced = snapshot.get(key, before, false);
        if (replaced != null
            && replaced.modRevision() < revision
            && !isCopied(replaced.modRevision())) { // those were copied when they were replaced
          addCopy(key, before);
        }
      }
    }
  }

  private boolean isCopied(long modRevision) {
    return copiesVersions && modRevision < snapshot.state().compactRevision();
  }

  private void addCopy(byte[] key, long atRevision) {
    Version version = snapshot.get(key, atRevision, true);
    byte[] value = version == null ? null : version.payload();
    addCopy(key.length, value == null ? 0 : value.length);
  }

  private void addCopy(int keyBytes, int valueBytes) {
    bytes += keyBytes + (long) VALUE_FACTOR * valueBytes + ROW_BYTES;
  }

  private void addTombstone(int keyBytes) {
    long factor = keyBytes > LONG_KEY_BYTES ? LONG_KEY_FACTOR : KEY_FACTOR;
    bytes += factor * keyBytes + ROW_BYTES;
    keys += fits() ? 1 : 0;
  }
}

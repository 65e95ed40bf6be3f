package io.mooring.machine.mvcc;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionReader;
import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a command's reply that are still to be read. The command itself is done. Its reply
 * only lacks ranges and previous values that were too large for the apply thread, or that belong to
 * a read-only transaction.
 *
 * <p>Each part is read from an engine snapshot, at the revision before the command. Some operations
 * of a transaction must also see the earlier operations of the same transaction. For these, the
 * earlier changes are laid over the snapshot: puts with their versions, which are no larger than
 * the request, and deletes as the ranges that they named. Later writes therefore do not matter, as
 * long as a pin keeps {@link #lowestRevision} readable.
 *
 * <p>Immutable once built; any thread.
 */
public final class DeferredReads {

  /** The part of a reply that is missing. */
  public enum Kind {
    /** A {@code RangeResponse}. */
    RANGE,
    /** The {@code prev_kv} of a {@code PutResponse}. */
    PUT,
    /** The {@code prev_kvs} of a {@code DeleteRangeResponse}, and their number. */
    DELETE
  }

  /**
   * An operation whose reply is still to be read.
   *
   * @param query the key-values of the reply
   * @param revision as requested; 0 or below for the state that the operation saw
   * @param changesBefore number of changes of the transaction that the operation sees
   * @param headerRevision revision for the header of the reply
   */
  public record Item(
      Kind kind, RangeQuery query, long revision, int changesBefore, long headerRevision) {}

  /** A put, or a delete of all keys in a range. */
  record Change(KeyRange keys, @Nullable Version put) {}

  private final long base;
  private final List<Change> changes = new ArrayList<>();
  private final List<Item> items = new ArrayList<>();
  private @Nullable TxnResponse txn;

  /**
   * Begins without any reads.
   *
   * @param base the main revision before the command
   */
  DeferredReads(long base) {
    this.base = base;
  }

  /** Returns the read of the deleted key-values for a delete outside transactions. */
  public static DeferredReads ofDelete(DeleteRangeRequest request, long base) {
    DeferredReads reads = new DeferredReads(base);
    RangeQuery deletedKeys = RangeQuery.all(request.getKey(), request.getRangeEnd());
    reads.add(new Item(Kind.DELETE, deletedKeys, 0, 0, base + 1));
    return reads;
  }

  /** Adds a change that later operations of the command see. */
  void changed(KeyRange keys, @Nullable Version put) {
    changes.add(new Change(keys, put));
  }

  /** Returns the number of changes so far. */
  int changeCount() {
    return changes.size();
  }

  /** Adds an operation whose reply is still to be read. */
  void add(Item item) {
    items.add(item);
  }

  /**
   * Sets the reply of the transaction. A response without a variant in it stands for the next item.
   */
  void setTxn(TxnResponse response) {
    txn = response;
  }

  boolean isEmpty() {
    return items.isEmpty();
  }

  /** Returns what is still to be read, in the order of the operations. */
  public List<Item> items() {
    return items;
  }

  /**
   * Returns the transaction's reply without its header, or null for a delete outside transactions.
   * Each response without a variant, in depth-first order, stands for the next item.
   */
  public @Nullable TxnResponse txn() {
    return txn;
  }

  /** Returns the lowest main revision that is read. */
  public long lowestRevision() {
    long lowest = base;
    for (Item item : items) {
      lowest = item.revision() > 0 ? Math.min(lowest, item.revision()) : lowest;
    }
    return lowest;
  }

  /** Begins the query of an item. Close it before the snapshot. */
  public RangeScan scan(Item item, Snapshot snapshot, RangeSink sink) {
    if (item.revision() > 0) {
      return new RangeScan(item.query(), snapshot, item.revision(), sink);
    }
    Check.that(base <= snapshot.state().revision(), "a snapshot older than the command", base);
    VersionReader seen =
        item.changesBefore() == 0
            ? snapshot
            : new OverlaidReader(snapshot, base, changes.subList(0, item.changesBefore()));
    return new RangeScan(item.query(), seen, base, sink);
  }
}

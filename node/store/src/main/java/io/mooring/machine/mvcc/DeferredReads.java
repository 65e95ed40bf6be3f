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
 * The parts of a command's response that remain to be read. The command itself has finished. Its
 * response is missing only the ranges and previous values that were too large to read on the apply
 * thread, or that belong to a read-only transaction.
 *
 * <p>Each part is read from an engine snapshot, at the revision before the command. Some operations
 * in a transaction must also see that transaction's earlier changes, which are therefore overlaid
 * on the snapshot. A put is recorded as the version that it wrote, which is no larger than the
 * request, and a delete as the requested range. Later writes cannot affect the result, as long as a
 * pin keeps {@link #lowestRevision} readable.
 *
 * <p>Immutable once built, and then thread-safe.
 */
public final class DeferredReads {

  /** The missing part of a response. */
  public enum Kind {
    /** A {@code RangeResponse}. */
    RANGE,
    /** The {@code prev_kv} of a {@code PutResponse}. */
    PUT,
    /** The {@code prev_kvs} of a {@code DeleteRangeResponse}, and their count. */
    DELETE
  }

  /**
   * An operation whose response remains to be read.
   *
   * @param query selects the response's key-values
   * @param revision the requested revision; 0 or less means the state that the operation saw
   * @param changesBefore the number of the transaction's changes that are visible to the operation
   * @param headerRevision the revision for the response header
   */
  public record Item(
      Kind kind, RangeQuery query, long revision, int changesBefore, long headerRevision) {}

  /** A put, or a delete of all keys in a range. */
  record Change(KeyRange keys, @Nullable Version put) {}

  private final long baseRevision;
  private final List<Change> changes = new ArrayList<>();
  private final List<Item> items = new ArrayList<>();
  private @Nullable TxnResponse txn;

  /**
   * Creates an instance with no reads.
   *
   * @param baseRevision the main revision before the command
   */
  DeferredReads(long baseRevision) {
    this.baseRevision = baseRevision;
  }

  /** Returns the deferred read of the deleted key-values, for a delete outside a transaction. */
  public static DeferredReads ofDelete(DeleteRangeRequest request, long baseRevision) {
    DeferredReads reads = new DeferredReads(baseRevision);
    RangeQuery deletedKeys = RangeQuery.all(request.getKey(), request.getRangeEnd());
    reads.add(new Item(Kind.DELETE, deletedKeys, 0, 0, baseRevision + 1));
    return reads;
  }

  /** Records a change that is visible to the command's later operations. */
  void recordChange(KeyRange keys, @Nullable Version put) {
    changes.add(new Change(keys, put));
  }

  int changeCount() {
    return changes.size();
  }

  /** Adds an operation whose response remains to be read. */
  void add(Item item) {
    items.add(item);
  }

  /**
   * Sets the transaction's response. Each empty {@code ResponseOp} in it is a placeholder for the
   * next item.
   */
  void setTxn(TxnResponse response) {
    txn = response;
  }

  boolean isEmpty() {
    return items.isEmpty();
  }

  /** Returns the pending reads, in operation order. */
  public List<Item> items() {
    return items;
  }

  /**
   * Returns the transaction's response without its header, or null for a delete outside a
   * transaction. In depth-first order, each empty {@code ResponseOp} is a placeholder for the next
   * item.
   */
  public @Nullable TxnResponse txn() {
    return txn;
  }

  /** Returns the lowest main revision that the reads need. */
  public long lowestRevision() {
    long lowest = baseRevision;
    for (Item item : items) {
      lowest = item.revision() > 0 ? Math.min(lowest, item.revision()) : lowest;
    }
    return lowest;
  }

  /** Opens a scan for an item. The scan must be closed before the snapshot. */
  public RangeScan scan(Item item, Snapshot snapshot, RangeSink sink) {
    if (item.revision() > 0) {
      return new RangeScan(item.query(), snapshot, item.revision(), sink);
    }
    Check.that(
        baseRevision <= snapshot.state().revision(),
        "the engine snapshot is older than the command",
        baseRevision);
    VersionReader reader =
        item.changesBefore() == 0
            ? snapshot
            : new OverlaidReader(snapshot, baseRevision, changes.subList(0, item.changesBefore()));
    return new RangeScan(item.query(), reader, baseRevision, sink);
  }
}

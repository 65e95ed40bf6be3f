package io.mooring.machine.mvcc;

import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link RangeQuery} in slices. Between slices it holds a cursor and, for a sorted response
 * only, the candidate key-values. A response in key order buffers nothing.
 *
 * <p>Only one thread may use a scan at a time, but between slices it may move to another thread
 * together with its reader. The scan does not close the reader, and must be closed before it.
 */
public final class RangeScan implements AutoCloseable {

  private enum Phase {
    /** Scanning the keys. */
    SCAN,
    /** Delivering the sorted key-values. */
    EMIT,
    /** Counting the keys that were not scanned. */
    COUNT,
    DONE
  }

  private final RangeQuery query;
  private final VersionReader reader;
  private final long atRevision;
  private final RangeSink sink;
  private final @Nullable RangeSorter sorter;
  private final long scanLimit;

  private Phase phase;
  private @Nullable VersionCursor cursor;
  private KeyRange uncounted;
  private long scanned;
  private long emitted;
  private long deliveredBytes;
  private boolean more;

  private int keysLeft;
  private long bytesLeft;

  /**
   * Creates a scan.
   *
   * @param atRevision a readable main revision, or {@link Long#MAX_VALUE} for the latest
   */
  public RangeScan(RangeQuery query, VersionReader reader, long atRevision, RangeSink sink) {
    this.query = query;
    this.reader = reader;
    this.atRevision = atRevision;
    this.sink = sink;
    sorter = query.needsSort() ? new RangeSorter(query) : null;
    scanLimit = query.scanLimit();
    uncounted = query.keys();
    phase = query.countOnly() && !query.keys().point() ? Phase.COUNT : Phase.SCAN;
  }

  /**
   * Runs one slice. If a count is pending when the slice starts, the slice performs it; see {@link
   * #isCountPending()}.
   *
   * @param maxKeys the maximum number of keys to scan or deliver; at least 1
   * @param maxBytes the slice ends once it has collected or delivered this many bytes
   * @return whether the query is done and {@link #result()} is available
   */
  public boolean advance(int maxKeys, long maxBytes) {
    keysLeft = maxKeys;
    bytesLeft = maxBytes;
    if (phase == Phase.COUNT) {
      scanned += reader.count(uncounted.from(), uncounted.to(), atRevision);
      phase = Phase.DONE;
    }
    if (phase == Phase.SCAN) {
      scan();
    }
    if (phase == Phase.EMIT) {
      emit();
    }
    return phase == Phase.DONE;
  }

  /**
   * Returns whether the next slice will count keys. Counting may take as long as scanning, so it
   * must not run on an event loop unless the range is known to be small.
   */
  public boolean isCountPending() {
    return phase == Phase.COUNT;
  }

  /** Returns the heap bytes that the sort retains between slices, or 0 if there is no sort. */
  public long heldBytes() {
    return sorter == null ? 0 : sorter.heldBytes();
  }

  /** Returns the size of the key-values delivered so far. */
  long deliveredBytes() {
    return deliveredBytes;
  }

  /** Returns the count and {@code more}. Available after the last slice. */
  public RangeResult result() {
    Check.that(phase == Phase.DONE, "the range scan has not finished");
    return new RangeResult(scanned, more);
  }

  @Override
  public void close() {
    if (cursor != null) {
      cursor.close();
      cursor = null;
    }
    phase = Phase.DONE;
  }

  private void scan() {
    KeyRange keys = query.keys();
    if (keys.point()) {
      Version version = reader.get(keys.from(), atRevision, query.wantsPayload());
      scanned = query.runPoint(version, this::deliver).count();
      phase = Phase.DONE;
      return;
    }
    VersionCursor at = cursor;
    if (at == null) {
      at = reader.range(keys.from(), keys.to(), atRevision);
      cursor = at;
    }
    while (keysLeft > 0 && bytesLeft > 0) {
      if (!at.next()) {
        endScan(at, true);
        return;
      }
      scanned++;
      keysLeft--;
      if (!accept(at) || scanned == scanLimit) {
        uncounted = keys.after(Buffers.toArray(at.key()));
        endScan(at, false);
        return;
      }
    }
  }

  /** Processes the cursor's version. Returns false if the limit excludes it and all later ones. */
  private boolean accept(VersionCursor at) {
    if (!query.filter().passes(at.createRevision(), at.modRevision())) {
      return true;
    }
    if (sorter != null) {
      long before = sorter.heldBytes();
      sorter.add(at);
      bytesLeft -= Math.max(0, sorter.heldBytes() - before);
      return true;
    }
    if (query.limit() > 0 && emitted == query.limit()) {
      more = true;
      return false;
    }
    emitted++;
    deliver(
        query.keysOnly()
            ? ByteBuffer.wrap(query.encodedKeyOnly(at))
            : query.mask().apply(at.payload()));
    return true;
  }

  private void endScan(VersionCursor at, boolean reachedEnd) {
    at.close();
    cursor = null;
    if (sorter != null) {
      more = sorter.finish();
      phase = Phase.EMIT;
      if (reachedEnd) {
        uncounted = KeyRange.EMPTY;
      }
    } else {
      phase = reachedEnd || !query.needsCount() ? Phase.DONE : Phase.COUNT;
    }
  }

  @SuppressWarnings("ReferenceEquality") // the identity comparison is intentional
  private void emit() {
    RangeSorter sorted = Check.present(sorter, "nothing was sorted");
    while (keysLeft > 0 && bytesLeft > 0) {
      Version next = sorted.poll();
      if (next == null) {
        boolean counted = uncounted == KeyRange.EMPTY || !query.needsCount();
        phase = counted ? Phase.DONE : Phase.COUNT;
        return;
      }
      keysLeft--;
      deliver(encoded(query, next, reader, atRevision));
    }
  }

  /**
   * Returns a sorted version's encoding for the response, rereading its payload if the sorter did
   * not keep it.
   */
  static ByteBuffer encoded(
      RangeQuery query, Version sorted, VersionReader reader, long atRevision) {
    Version whole = sorted;
    if (sorted.payload() == null && query.wantsPayload()) {
      whole = reader.get(sorted.key(), atRevision, true);
    }
    return ByteBuffer.wrap(
        query.encoded(Check.present(whole, "a scanned key is missing at the same revision")));
  }

  private void deliver(ByteBuffer encoded) {
    bytesLeft -= encoded.remaining();
    deliveredBytes += encoded.remaining();
    sink.onKeyValue(encoded);
  }

  /** Returns a heap copy of a cursor's version. */
  static Version copyVersion(VersionCursor at, boolean withPayload) {
    return new Version(
        Buffers.toArray(at.key()),
        at.createRevision(),
        at.modRevision(),
        at.modSub(),
        at.version(),
        at.leaseId(),
        withPayload ? Buffers.toArray(at.payload()) : null);
  }
}

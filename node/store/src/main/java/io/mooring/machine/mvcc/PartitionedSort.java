package io.mooring.machine.mvcc;

import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a sorted range of any size in parts, using bounded heap. Each part scans the whole
 * range, and collects as many of the next key-values as fit. Sorting a million keys by revision
 * takes about 20 scans, but with a limit of a few thousand keys, one scan is enough.
 *
 * <p>Only one thread may use it at a time. All readers passed to it must see the same revision.
 */
public final class PartitionedSort {

  private final RangeQuery query;
  private final long atRevision;
  private final long maxHeldBytes;
  private @Nullable RangeSorter currentPart;
  private long delivered;
  private long count;

  /**
   * Creates a sorted range.
   *
   * @param query a query that needs sorting; see {@link RangeQuery#needsSort}
   * @param atRevision a readable main revision
   * @param maxHeldBytes the maximum heap size of one part
   */
  public PartitionedSort(RangeQuery query, long atRevision, long maxHeldBytes) {
    Check.that(query.needsSort(), "the query does not need sorting");
    this.query = query;
    this.atRevision = atRevision;
    this.maxHeldBytes = maxHeldBytes;
  }

  /**
   * Delivers the next key-values.
   *
   * @param maxBytes delivery stops once it reaches this size
   * @return the count and {@code more} after the last key-value, and null until then
   */
  public @Nullable RangeResult next(VersionReader reader, long maxBytes, RangeSink sink) {
    RangeSorter current = currentPart == null ? scan(reader, null) : currentPart;
    long bytes = 0;
    while (bytes < maxBytes) {
      Version version = current.poll();
      if (version != null) {
        ByteBuffer encoded = RangeScan.encoded(query, version, reader, atRevision);
        bytes += encoded.remaining();
        delivered++;
        sink.onKeyValue(encoded);
      } else if (current.truncatedByBytes() && (query.limit() == 0 || delivered < query.limit())) {
        current = scan(reader, current.last());
      } else {
        boolean more = query.limit() > 0 && current.offered() > query.limit();
        return new RangeResult(count, more);
      }
    }
    return null;
  }

  /** Returns the heap bytes retained between calls. */
  public long heldBytes() {
    return currentPart == null ? 0 : currentPart.heldBytes();
  }

  private RangeSorter scan(VersionReader reader, RangeSorter.@Nullable Item after) {
    long remainingLimit = query.limit() == 0 ? 0 : query.limit() - delivered;
    RangeSorter sorter = RangeSorter.forPart(query, remainingLimit, maxHeldBytes, after);
    KeyRange keys = query.keys();
    long scanned = 0;
    boolean belowScanLimit = true;
    try (VersionCursor cursor = reader.range(keys.from(), keys.to(), atRevision)) {
      while (belowScanLimit && cursor.next()) {
        scanned++;
        if (query.filter().passes(cursor.createRevision(), cursor.modRevision())) {
          sorter.add(cursor);
        }
        belowScanLimit = scanned < query.scanLimit();
      }
    }
    if (after == null) {
      count = belowScanLimit ? scanned : reader.count(keys.from(), keys.to(), atRevision);
    }
    sorter.finish();
    currentPart = sorter;
    return sorter;
  }
}

package io.mooring.machine.mvcc;

import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A union of key ranges, stored as disjoint ranges in ascending order. Adjacent ranges are merged,
 * so {@code [a, b)} and {@code [b, c)} become {@code [a, c)}. Immutable and thread-safe.
 */
public final class KeyRangeSet {

  /** Starts of the disjoint ranges, ascending. */
  private final ByteBuffer[] starts;

  /** Exclusive ends of the disjoint ranges; null for an unbounded range. */
  private final @Nullable ByteBuffer[] ends;

  private final List<KeyRange> ranges;

  private KeyRangeSet(List<KeyRange> ranges, ByteBuffer[] starts, @Nullable ByteBuffer[] ends) {
    this.ranges = ranges;
    this.starts = starts;
    this.ends = ends;
  }

  /** Returns the union of non-empty ranges, in O(n log n) time. */
  public static KeyRangeSet of(Collection<KeyRange> ranges) {
    List<KeyRange> disjoint = disjoint(ranges);
    ByteBuffer[] starts = new ByteBuffer[disjoint.size()];
    @Nullable ByteBuffer[] ends = new @Nullable ByteBuffer[disjoint.size()];
    for (int i = 0; i < starts.length; i++) {
      starts[i] = ByteBuffer.wrap(disjoint.get(i).from());
      byte[] to = disjoint.get(i).to();
      ends[i] = to == null ? null : ByteBuffer.wrap(to);
    }
    return new KeyRangeSet(disjoint, starts, ends);
  }

  /** Returns the union as sorted, non-adjacent ranges. Single keys are converted to intervals. */
  public static List<KeyRange> disjoint(Collection<KeyRange> ranges) {
    List<KeyRange> sorted = new ArrayList<>(ranges);
    sorted.sort((a, b) -> Arrays.compareUnsigned(a.from(), b.from()));
    List<KeyRange> disjoint = new ArrayList<>();
    for (KeyRange sortedRange : sorted) {
      KeyRange range = withEnd(sortedRange);
      KeyRange last = disjoint.isEmpty() ? null : disjoint.getLast();
      if (last == null || !touches(last, range)) {
        disjoint.add(range);
      } else if (KeyRange.compareEnds(range.to(), last.to()) > 0) {
        disjoint.set(disjoint.size() - 1, new KeyRange(last.from(), range.to(), false));
      }
    }
    return disjoint;
  }

  private static KeyRange withEnd(KeyRange range) {
    return range.point()
        ? new KeyRange(range.from(), KeyRange.successor(range.from()), false)
        : range;
  }

  private static boolean touches(KeyRange low, KeyRange high) {
    byte[] end = low.to();
    return end == null || Arrays.compareUnsigned(end, high.from()) >= 0;
  }

  /** Returns the union in the same form as {@link #disjoint}. */
  public List<KeyRange> ranges() {
    return List.copyOf(ranges);
  }

  /** Returns whether the union contains a key. Does not change the buffer's position. */
  public boolean contains(ByteBuffer key) {
    return find(key) >= 0;
  }

  /**
   * Returns whether the union contains all keys of a range. As in etcd, an empty range is covered
   * if the union contains its start.
   */
  public boolean covers(KeyRange range) {
    int at = find(ByteBuffer.wrap(range.from()));
    if (at < 0 || range.point()) {
      return at >= 0;
    }
    ByteBuffer to = ends[at];
    byte[] end = range.to();
    return to == null || (end != null && Buffers.compareUnsigned(ByteBuffer.wrap(end), to) <= 0);
  }

  /** Returns the start of the first range that begins after a key, or null if there is none. */
  public byte @Nullable [] startAfter(byte[] key) {
    int next = floor(ByteBuffer.wrap(key)) + 1;
    return next == ranges.size() ? null : ranges.get(next).from();
  }

  /** Returns the index of the range that contains a key, or -1. */
  private int find(ByteBuffer key) {
    int at = floor(key);
    if (at < 0) {
      return -1;
    }
    ByteBuffer to = ends[at];
    return to == null || Buffers.compareUnsigned(to, key) > 0 ? at : -1;
  }

  /** Returns the index of the last range that starts at or before a key, or -1. */
  private int floor(ByteBuffer key) {
    int low = 0;
    int high = starts.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (Buffers.compareUnsigned(starts[middle], key) <= 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }
}

package io.mooring.watch;

import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The union of the key ranges that a group watches. A reader uses it to skip unwanted changes
 * before copying them.
 *
 * <p>The ranges are sorted on first use, on the reader thread, because that can be slow for a large
 * group. Only one thread may use a union at a time.
 */
final class RangeUnion {

  private final List<KeyRange> ranges;
  private @Nullable KeyRangeSet union;

  /** Creates the union of non-empty ranges. The list must not be modified afterward. */
  RangeUnion(List<KeyRange> ranges) {
    this.ranges = ranges;
  }

  /** Returns whether the union contains a key. Does not change the buffer's position. */
  boolean contains(ByteBuffer key) {
    KeyRangeSet cached = union;
    if (cached == null) {
      cached = KeyRangeSet.of(ranges);
      union = cached;
    }
    return cached.contains(key);
  }
}

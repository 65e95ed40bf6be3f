package io.mooring.watch;

import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The union of the key ranges of a group's watchers. A reader uses it to skip changes that no
 * watcher wants, before it copies them.
 *
 * <p>The ranges are sorted at the first use, on the reader's thread, because that may take long for
 * a large group. One thread at a time may use a union.
 */
final class RangeUnion {

  private final List<KeyRange> ranges;
  private @Nullable KeyRangeSet union;

  /** Creates the union of ranges, none of which is empty. The list must not change afterwards. */
  RangeUnion(List<KeyRange> ranges) {
    this.ranges = ranges;
  }

  /** Returns whether a range contains the key. The buffer's position does not change. */
  boolean contains(ByteBuffer key) {
    KeyRangeSet known = union;
    if (known == null) {
      known = KeyRangeSet.of(ranges);
      union = known;
    }
    return known.contains(key);
  }
}

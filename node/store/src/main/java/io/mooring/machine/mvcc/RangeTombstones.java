package io.mooring.machine.mvcc;

import io.mooring.api.storage.Revision;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of range tombstones. Each stands for a large number of per-key tombstones, and
 * hides all older versions of its keys.
 *
 * @param all in revision order. The list must be short, because every query scans it
 */
record RangeTombstones(List<Tombstone> all) {

  static final RangeTombstones NONE = new RangeTombstones(List.of());

  /**
   * One range tombstone.
   *
   * @param at the revision at which its first key is deleted. The other keys follow in key order
   */
  record Tombstone(DeleteTarget target, Revision at) {}

  /** Returns a copy with a later tombstone appended. */
  RangeTombstones with(Tombstone next) {
    List<Tombstone> extended = new ArrayList<>(all);
    extended.add(next);
    return new RangeTombstones(extended);
  }

  /** Returns all but the first {@code count} tombstones. */
  RangeTombstones skip(int count) {
    return new RangeTombstones(all.subList(count, all.size()));
  }

  /** Returns the tombstones strictly between two revisions. */
  RangeTombstones between(Revision after, Revision before) {
    int from = 0;
    while (from < all.size() && all.get(from).at().compareTo(after) <= 0) {
      from++;
    }
    int to = from;
    while (to < all.size() && all.get(to).at().compareTo(before) < 0) {
      to++;
    }
    return from == to ? NONE : new RangeTombstones(all.subList(from, to));
  }

  /**
   * Returns the target of the first tombstone that deletes a key, or null if none does. {@code
   * leaseId} is the key's lease, or 0 if it has none.
   */
  @Nullable DeleteTarget findHidingTarget(byte[] key, long leaseId) {
    for (Tombstone tombstone : all) {
      if (tombstone.target().contains(key, leaseId)) {
        return tombstone.target();
      }
    }
    return null;
  }

  boolean hides(byte[] key, long leaseId) {
    return findHidingTarget(key, leaseId) != null;
  }

  /** Returns the distinct IDs of the revoked leases. */
  long[] leaseIds() {
    return all.stream()
        .mapToLong(tombstone -> tombstone.target().leaseId())
        .filter(id -> id != 0)
        .distinct()
        .toArray();
  }

  /** Returns the parts of a range that are outside the deleted ranges, in key order. */
  List<KeyRange> outsideRanges(KeyRange range) {
    List<KeyRange> parts = range.isEmpty() ? List.of() : List.of(range);
    for (Tombstone tombstone : all) {
      if (!tombstone.target().isLease()) {
        parts = without(parts, tombstone.target().range());
      }
    }
    return parts;
  }

  private static List<KeyRange> without(List<KeyRange> parts, KeyRange gap) {
    List<KeyRange> remaining = new ArrayList<>(parts.size() + 1);
    byte[] gapTo = gap.to();
    for (KeyRange part : parts) {
      if (!part.overlaps(gap)) {
        remaining.add(part);
        continue;
      }
      if (Arrays.compareUnsigned(part.from(), gap.from()) < 0) {
        remaining.add(new KeyRange(part.from(), gap.from(), false));
      }
      if (gapTo != null && KeyRange.compareEnds(gapTo, part.to()) < 0) {
        remaining.add(new KeyRange(gapTo, part.to(), false));
      }
    }
    return remaining;
  }
}

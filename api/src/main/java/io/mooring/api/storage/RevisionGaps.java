package io.mooring.api.storage;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The revisions that restores and recoveries have skipped, because clients may have seen them in a
 * history that is lost. Every other revision has at least one change. Engines need not use this
 * class: to them, a gap is a commit that raises the revision without changing a key.
 *
 * <pre>
 *   changes    ... 40  41  42                     1000  1001  1002 ...
 *                          ▲ after    the gap      ▲ resumed: the same keys as at 42
 * </pre>
 *
 * <p>The gaps are stored in the {@code revision-gaps} row of {@link Table#META}, in format 1: for
 * each gap, {@code after} and {@code resumed} as 8-byte big-endian numbers.
 *
 * @param gaps in ascending order
 */
public record RevisionGaps(List<Gap> gaps) {

  /** The gaps of a store that has never skipped a revision. */
  public static final RevisionGaps NONE = new RevisionGaps(List.of());

  private static final int GAP_BYTES = 2 * Long.BYTES;

  /**
   * One jump of the revision.
   *
   * @param after the last revision before the jump
   * @param resumed the first revision after it, which is readable but has no changes
   */
  public record Gap(long after, long resumed) {

    /** Returns whether a revision was skipped. */
    public boolean contains(long revision) {
      return revision > after && revision < resumed;
    }
  }

  /** Returns the key of the row that stores the gaps. */
  public static byte[] rowKey() {
    return "revision-gaps".getBytes(StandardCharsets.US_ASCII);
  }

  /** Reads a store's gaps. */
  public static RevisionGaps of(VersionReader reader) {
    return decode(reader.tableGet(Table.META, rowKey()));
  }

  /** Decodes a row, which is null if the store has no gaps. */
  public static RevisionGaps decode(byte @Nullable [] row) {
    if (row == null) {
      return NONE;
    }
    List<Gap> gaps = new ArrayList<>();
    for (ByteBuffer fields = ByteBuffer.wrap(row); fields.remaining() >= GAP_BYTES; ) {
      gaps.add(new Gap(fields.getLong(), fields.getLong()));
    }
    return new RevisionGaps(List.copyOf(gaps));
  }

  /** Returns the row that stores these gaps. */
  public byte[] encode() {
    ByteBuffer row = ByteBuffer.allocate(gaps.size() * GAP_BYTES);
    gaps.forEach(gap -> row.putLong(gap.after).putLong(gap.resumed));
    return row.array();
  }

  /** Returns these gaps, followed by a jump from the current revision to a higher one. */
  public RevisionGaps with(long after, long resumed) {
    return new RevisionGaps(
        Stream.concat(gaps.stream(), Stream.of(new Gap(after, resumed))).toList());
  }

  /** Returns the revision at which the last gap ends, or 0 if there is none. */
  public long lastResumed() {
    return gaps.isEmpty() ? 0 : gaps.getLast().resumed;
  }

  /** Returns whether a revision was skipped. */
  public boolean contains(long revision) {
    return firstUsedFrom(revision) != revision;
  }

  /** Returns the given revision or, if it was skipped, the one at which its gap ends. */
  public long firstUsedFrom(long revision) {
    for (Gap gap : gaps) {
      if (gap.contains(revision)) {
        return gap.resumed;
      }
    }
    return revision;
  }

  /** Counts the revisions above {@code after} and up to {@code through} that have changes. */
  public long count(long after, long through) {
    long count = Math.max(0, through - after);
    for (Gap gap : gaps) {
      count -= Math.max(0, Math.min(through, gap.resumed) - Math.max(after, gap.after));
    }
    return count;
  }

  /** Returns the revision that is {@code count} writes later than the given one. */
  public long plus(long revision, long count) {
    long later = revision + count;
    for (Gap gap : gaps) {
      if (later > gap.after) {
        later += Math.max(0, gap.resumed - Math.max(revision, gap.after));
      }
    }
    return later;
  }

  /** Returns the revision that is {@code count} writes earlier, which may be below 1. */
  public long minus(long revision, long count) {
    long earlier = revision - count;
    for (Gap gap : gaps.reversed()) {
      if (earlier < gap.resumed) {
        earlier -= Math.max(0, Math.min(revision, gap.resumed) - gap.after);
      }
    }
    return earlier;
  }
}

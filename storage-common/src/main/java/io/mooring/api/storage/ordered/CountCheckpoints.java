package io.mooring.api.storage.ordered;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link KeyCounts} at selected past revisions. A count at an old revision starts from the next
 * later checkpoint and scans only the changes in between, rather than all changes since that
 * revision. Paginating clients request such a count with every page.
 *
 * <p>Checkpoints are not persisted, and older ones are spaced further apart. Immutable.
 */
final class CountCheckpoints {

  static final CountCheckpoints NONE = new CountCheckpoints(List.of());

  /** Each checkpoint uses at most eight bytes per part of the key space. */
  private static final int MAX_CHECKPOINTS = 64;

  /**
   * The key counts at a main revision.
   *
   * @param changes the number of changes from when the engine was opened up to that revision
   */
  record Checkpoint(long revision, long changes, KeyCounts counts) {}

  /** Oldest first. */
  private final List<Checkpoint> checkpoints;

  private CountCheckpoints(List<Checkpoint> checkpoints) {
    this.checkpoints = checkpoints;
  }

  /** Returns the oldest checkpoint at or after a revision, or null. */
  @Nullable Checkpoint ceiling(long revision) {
    for (Checkpoint checkpoint : checkpoints) {
      if (checkpoint.revision >= revision) {
        return checkpoint;
      }
    }
    return null;
  }

  /** Returns the {@link Checkpoint#changes} of the newest checkpoint; 0 if there is none. */
  long newestChanges() {
    return checkpoints.isEmpty() ? 0 : checkpoints.getLast().changes;
  }

  /** Returns a copy with a newer checkpoint added and the compacted ones removed. */
  CountCheckpoints with(Checkpoint newest, long compactRevision) {
    List<Checkpoint> kept = new ArrayList<>(checkpoints);
    kept.removeIf(checkpoint -> checkpoint.revision < compactRevision);
    kept.add(newest);
    if (kept.size() > MAX_CHECKPOINTS) {
      kept.remove(leastUsefulIndex(kept, newest.changes));
    }
    return new CountCheckpoints(kept);
  }

  /**
   * Returns the index of the checkpoint whose removal leaves the smallest gap relative to its age.
   */
  private static int leastUsefulIndex(List<Checkpoint> all, long changes) {
    int found = 1;
    double smallest = Double.MAX_VALUE;
    for (int i = 1; i < all.size() - 1; i++) {
      long gapStart = all.get(i - 1).changes;
      double relativeGap = (double) (all.get(i + 1).changes - gapStart) / (changes - gapStart);
      if (relativeGap < smallest) {
        smallest = relativeGap;
        found = i;
      }
    }
    return found;
  }
}

package io.mooring.api.storage.ordered;

import java.util.Arrays;

/**
 * Tracks the revision up to which all changes are merged, even though merging proceeds in key
 * order. It counts the unmerged changes per span of history rather than individually, so the result
 * may be up to one span too low. Writer thread only.
 *
 * <pre>
 *   history  ──────|─────────|─────────|─────────|───► newest
 *   waiting     0       3         0       120
 *                  ▲ merged through here
 * </pre>
 */
final class UnmergedTracker {

  /**
   * Number of spans for the history replayed at startup. Their individual weights are unknown at
   * that point.
   */
  private static final int RECOVERED_SPANS = 64;

  private final long spanWeight;
  private long[] firstMain = new long[RECOVERED_SPANS];
  private long[] weightBefore = new long[RECOVERED_SPANS];
  private int[] waiting = new int[RECOVERED_SPANS];

  /** The spans in use are {@code [first, end)}. Earlier spans have no unmerged changes left. */
  private int first;

  private int end;
  private long newestMain;

  /**
   * Creates a tracker, and divides the history replayed at startup into spans of equal length.
   *
   * @param spanWeight the history weight of each new span
   */
  UnmergedTracker(StoreMeta meta, long spanWeight) {
    this.spanWeight = spanWeight;
    newestMain = meta.historyThrough;
    long revisions = meta.historyThrough - meta.mergedThrough;
    long weight = meta.historyWeight - meta.mergedWeight;
    int spans = (int) Math.min(RECOVERED_SPANS, revisions);
    for (int i = 0; i < spans; i++) {
      firstMain[i] = meta.mergedThrough + 1 + revisions * i / spans;
      weightBefore[i] = meta.mergedWeight + weight / spans * i;
    }
    end = spans;
  }

  /** Counts an unmerged change that was found in the history at startup. */
  void addRecovered(long main) {
    waiting[spanOf(main)]++;
  }

  /**
   * Counts a new unmerged change.
   *
   * @param historyWeight the history weight before this change
   */
  void add(long main, long historyWeight) {
    // All changes of one revision must be counted in the same span, because remove() searches by
    // revision.
    if (first == end
        || (main > newestMain && historyWeight - weightBefore[end - 1] >= spanWeight)) {
      beginSpan(main, historyWeight);
    }
    newestMain = main;
    waiting[end - 1]++;
  }

  private void beginSpan(long main, long historyWeight) {
    if (end == firstMain.length) {
      int used = end - first;
      int size = Math.max(RECOVERED_SPANS, used * 2);
      firstMain = Arrays.copyOf(Arrays.copyOfRange(firstMain, first, end), size);
      weightBefore = Arrays.copyOf(Arrays.copyOfRange(weightBefore, first, end), size);
      waiting = Arrays.copyOf(Arrays.copyOfRange(waiting, first, end), size);
      first = 0;
      end = used;
    }
    firstMain[end] = main;
    weightBefore[end] = historyWeight;
    waiting[end] = 0;
    end++;
  }

  /** Removes a change that has been merged, or superseded by a later change of its key. */
  void remove(long main) {
    int span = spanOf(main);
    if (--waiting[span] < 0) {
      throw new IllegalStateException("a change was merged twice");
    }
  }

  private int spanOf(long main) {
    int found = Arrays.binarySearch(firstMain, first, end, main);
    return found >= 0 ? found : -found - 2;
  }

  /** Updates {@code mergedThrough} and {@code mergedWeight}, which never decrease. */
  void updateMergedThrough(StoreMeta meta) {
    while (first < end && waiting[first] == 0) {
      first++;
    }
    boolean allMerged = first == end;
    meta.mergedThrough = allMerged ? meta.historyThrough : firstMain[first] - 1;
    meta.mergedWeight = allMerged ? meta.historyWeight : weightBefore[first];
  }
}

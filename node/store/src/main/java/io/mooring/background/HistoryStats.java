package io.mooring.background;

import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * History statistics for the metrics and the console. Any thread.
 *
 * @param bySpace whether this member compacts to free space when it is the leader
 * @param ageSeconds see {@link HistoryAge#seconds}
 * @param share see {@link HistoryBudget#historyShare}
 * @param spaceCompactions see {@link AutoCompaction#spaceCompactions}
 */
public record HistoryStats(
    boolean bySpace,
    DoubleSupplier ageSeconds,
    DoubleSupplier share,
    LongSupplier spaceCompactions) {}

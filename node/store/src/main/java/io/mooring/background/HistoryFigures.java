package io.mooring.background;

import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * What operators see of the history, in the metrics and in the console. Any thread.
 *
 * @param bySpace whether this member drops history for space when it leads
 * @param reachSeconds see {@link HistoryReach#seconds}
 * @param share see {@link HistoryBudget#historyShare}
 * @param spaceCompactions see {@link AutoCompaction#spaceCompactions}
 */
public record HistoryFigures(
    boolean bySpace,
    DoubleSupplier reachSeconds,
    DoubleSupplier share,
    LongSupplier spaceCompactions) {}

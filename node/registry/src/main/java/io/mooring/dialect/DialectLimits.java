package io.mooring.dialect;

import io.mooring.base.Budget;
import io.mooring.base.Limits;

/** The {@link Limits} that a compatibility API enforces itself. */
public final class DialectLimits {

  public static final int INSTANCE_CHECKS = Limits.INSTANCE_CHECKS;

  private static final int ROOM_DIVISOR = 8;

  private DialectLimits() {}

  /**
   * Returns whether a holder may add one to something that is limited by count. Holders that have
   * less than {@code largest} share 1/8 more than the limit; see {@link Budget#sharedAbove}.
   */
  public static boolean admitsOneMore(long limit, long count, long held, long largest) {
    return Budget.of(limit)
        .sharedAbove(limit / ROOM_DIVISOR, largest)
        .admits(count, Math.min(held, largest), 1, Budget.Priority.ORDINARY);
  }
}

package io.mooring.base;

import static io.mooring.base.Budget.Priority.ORDINARY;
import static io.mooring.base.Budget.Priority.RECOVERY;
import static io.mooring.base.Budget.Priority.REMOVAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mooring.base.Budget.Priority;
import java.util.Random;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** The properties of the rule, for random budgets. */
class BudgetTest {

  private final Random random;
  private final long limit;
  private final long reserve;
  private final int multiple;
  private final Budget budget;

  BudgetTest(RepetitionInfo repetition) {
    random = new Random(repetition.getCurrentRepetition());
    limit = 2_000 + random.nextInt(5_000);
    reserve = 2 + random.nextInt(200);
    multiple = 1 + random.nextInt(15);
    budget = Budget.of(limit).withReserve(reserve).sharedWithin(multiple);
  }

  /** Returns how many units a holder gets, given what the others use. */
  private static long fill(Budget budget, long others, Priority priority) {
    long held = 0;
    while (budget.admits(others + held, held, 1, priority)) {
      held++;
    }
    return held;
  }

  @RepeatedTest(20)
  void usageNeverExceedsTheLimitAndTheReserve() {
    long[] held = new long[5];
    long used = 0;
    for (int request = 0; request < 2_000; request++) {
      int holder = random.nextInt(held.length);
      long amount = Math.max(-held[holder], random.nextInt(100) - 20);
      Priority priority = Priority.values()[random.nextInt(3)];
      if (budget.admits(used, held[holder], amount, priority)) {
        held[holder] += amount;
        used += amount;
        assertThat(used)
            .isLessThanOrEqualTo(amount > 0 && priority == ORDINARY ? limit : limit + reserve);
      } else {
        assertThat(amount).as("a rejected amount").isPositive();
      }
    }
  }

  @RepeatedTest(20)
  void whateverFitsAlsoFitsForASmallerHolderAndAHigherPriority() {
    for (int request = 0; request < 500; request++) {
      long used = random.nextLong(1, limit);
      long held = random.nextLong(1, used + 1);
      long amount = random.nextLong(limit / 4);
      if (budget.admits(used, held, amount, ORDINARY)) {
        assertThat(budget.admits(used, random.nextLong(held), amount, ORDINARY)).isTrue();
        assertThat(budget.admits(used, held, amount, RECOVERY)).isTrue();
      }
    }
  }

  @RepeatedTest(20)
  void aHolderGetsItsShareAndLeavesRoomForTheNext() {
    long others = random.nextLong(limit / 2);
    long first = fill(budget, others, ORDINARY);
    assertThat(first).isCloseTo(budget.shareBeside(others), within(1L));
    assertThat(fill(budget, others + first, ORDINARY)).isPositive().isLessThan(first);
  }

  @RepeatedTest(20)
  void aSoleHolderGetsTheWholeLimitIfTheRoomIsAboveIt() {
    Budget above = Budget.of(limit).sharedAbove(reserve, limit);
    assertThat(above.admits(limit - 1, limit - 1, 1, ORDINARY)).isTrue();
    assertThat(above.admits(limit, limit, 1, ORDINARY)).isFalse();
    assertThat(fill(above, limit, ORDINARY)).isBetween(reserve / 2, reserve);
  }

  @RepeatedTest(20)
  void recoveriesLeaveHalfOfTheReserveForRemovals() {
    Budget unshared = Budget.of(limit).withReserve(reserve);
    assertThat(fill(unshared, limit, ORDINARY)).isZero();
    assertThat(fill(unshared, limit, RECOVERY)).isEqualTo(reserve / 2);
    assertThat(fill(unshared, limit, REMOVAL)).isEqualTo(reserve);
  }
}

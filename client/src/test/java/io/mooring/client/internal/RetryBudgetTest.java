package io.mooring.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RetryBudgetTest {

  private final RetryBudget budget = new RetryBudget(0);

  private long drainAt(long seconds) {
    long nowNs = TimeUnit.SECONDS.toNanos(seconds);
    return IntStream.range(0, 1_000).filter(i -> budget.tryAcquire(nowNs)).count();
  }

  @Test
  void anIdleClientSavesUpOnlyOneBurst() {
    assertThat(drainAt(3_600)).isEqualTo(RetryBudget.MAX_RETRIES);
    assertThat(drainAt(3_600)).isZero();
  }

  @Test
  void tenSuccessesEarnARetry() {
    drainAt(0);
    IntStream.range(0, 55).forEach(i -> budget.onSuccess());
    assertThat(drainAt(0)).isEqualTo(5);
  }

  @Test
  void aClientWithoutSuccessesStillRetries() {
    drainAt(0);
    assertThat(drainAt(1)).isEqualTo(20);
  }
}

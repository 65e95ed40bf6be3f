package io.mooring.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ReplyBudgetTest {

  /** A refused large share must not count, even for a moment, or a small one could be refused. */
  @Test
  void aRefusedShareDoesNotAffectOthers() {
    ReplyBudget budget = new ReplyBudget(1_000_000);
    AtomicBoolean ended = new AtomicBoolean();
    CompletableFuture<Boolean> large =
        CompletableFuture.supplyAsync(
            () -> {
              boolean taken = false;
              while (!ended.get()) {
                taken |= budget.tryReserve(2_000_000);
              }
              return taken;
            });
    int refused = 0;
    for (int i = 0; i < 2_000_000; i++) {
      if (budget.tryReserve(10)) {
        budget.release(10);
      } else {
        refused++;
      }
    }
    ended.set(true);
    assertThat(large.join()).isFalse();
    assertThat(refused).isZero();
    assertThat(budget.inFlight()).isZero();
  }

  @Test
  void readsCannotUseTheShareOfWrites() {
    ReplyBudget budget = new ReplyBudget(800);
    assertThat(budget.tryReserve(700)).isTrue();
    assertThat(budget.tryReserve(1)).isFalse();
    assertThat(budget.tryReserveForWrite(100)).isTrue();
    assertThat(budget.tryReserveForWrite(1)).isFalse();
    assertThat(budget.scarce()).isTrue();
  }
}

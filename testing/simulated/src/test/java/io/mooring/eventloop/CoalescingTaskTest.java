package io.mooring.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.simulated.SimScheduler;
import org.junit.jupiter.api.Test;

class CoalescingTaskTest {

  private final SimScheduler scheduler = new SimScheduler(1);
  private final Loop loop = scheduler.loop("some");
  private final CoalescingTask repeating = CoalescingTask.soon(loop, this::runThreeTimes);
  private int runs;

  private void runThreeTimes() {
    if (++runs < 3) {
      repeating.schedule();
    }
  }

  @Test
  void runsOnceForAllRequestsWithinItsDelay() {
    CoalescingTask task = CoalescingTask.after(loop, 1_000, () -> runs++);
    task.schedule();
    scheduler.advance(600);
    task.schedule();
    assertThat(task.isScheduled()).isTrue();
    assertThat(runs).isZero();

    scheduler.advance(600);
    assertThat(task.isScheduled()).isFalse();
    assertThat(runs).isEqualTo(1);
    scheduler.advance(2_000);
    assertThat(runs).isEqualTo(1);
  }

  @Test
  void aRequestDuringARunCausesAnotherRun() {
    repeating.schedule();
    scheduler.runReady();
    assertThat(runs).isEqualTo(3);
  }
}

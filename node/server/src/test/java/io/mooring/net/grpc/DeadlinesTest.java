package io.mooring.net.grpc;

import static io.mooring.net.grpc.Deadlines.TIMER_DELAY_NS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.eventloop.Loop;
import io.mooring.simulated.SimScheduler;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Deadlines pass on time, although few of them get a timer. The clock is simulated. */
class DeadlinesTest {
  private final SimScheduler sim = new SimScheduler(1);
  private final Loop loop = sim.loop("client");
  private final Deadlines deadlines = new Deadlines(loop);
  private final List<String> passed = new ArrayList<>();

  private Loop.Timer after(long delayNs, String name) {
    return deadlines.at(loop.nowNs() + delayNs, () -> passed.add(name));
  }

  @Test
  void nearAndFarDeadlinesPassUnlessTheyAreCanceled() {
    after(TIMER_DELAY_NS / 4, "near");
    after(10 * TIMER_DELAY_NS, "far");
    Loop.Timer canceled = after(10 * TIMER_DELAY_NS, "canceled");

    sim.advance(TIMER_DELAY_NS / 2);
    assertThat(passed).containsExactly("near");
    sim.advance(9 * TIMER_DELAY_NS);
    assertThat(passed).containsExactly("near");
    canceled.cancel();
    sim.advance(TIMER_DELAY_NS);
    assertThat(passed).containsExactly("near", "far");
  }

  @Test
  void callsThatEndSoonShareOneTimer() {
    List<Loop.Timer> calls = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      calls.add(after(10 * TIMER_DELAY_NS, "call"));
    }
    assertThat(sim.pendingTimers()).isOne();

    calls.forEach(Loop.Timer::cancel);
    sim.advance(2 * TIMER_DELAY_NS);
    assertThat(sim.pendingTimers()).isZero();
  }
}

package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A few clients use a member whose Raft loop has to wait for a CPU. Time is simulated. */
class BusyHostTest {

  private static final long SCHEDULING_DELAY_NS = 2_000_000;

  private final RaftFixture member = new RaftFixture(1).serve();

  @Test
  void readsWaitOnlyForTheCpu() {
    assertNoAddedDelay(() -> member.driver.linearizable(member.client, Long.MAX_VALUE));
  }

  @Test
  void writesWaitOnlyForTheCpu() {
    assertNoAddedDelay(() -> member.put("value"));
  }

  private void assertNoAddedDelay(Supplier<Future<?>> request) {
    for (int round = 0; round < 100; round++) {
      member.raftLoop.pause(SCHEDULING_DELAY_NS);
      List<Future<?>> requests = List.of(request.get(), request.get(), request.get());
      member.scheduler.advance(SCHEDULING_DELAY_NS);
      member.scheduler.runReady();
      assertThat(requests).as("round %d", round).allMatch(Future::succeeded);
    }
  }
}

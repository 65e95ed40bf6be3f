package io.mooring.registry.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderTaskTest implements LeaderTask.Job {

  private static final long PERIOD_NS = 1_000_000_000;

  private final SimScheduler clock = new SimScheduler(1);
  private final List<String> calls = new ArrayList<>();
  private long term = LeaderTask.NOT_RESPONSIBLE;
  private boolean idle;
  private Supplier<Future<?>> work = Future::succeededFuture;
  private final LeaderTask task =
      new LeaderTask(clock.loop("leader"), () -> term, () -> PERIOD_NS, this);

  @Override
  public void start() {
    calls.add("start");
  }

  @Override
  public Future<?> tick() {
    calls.add("tick");
    return work.get();
  }

  @Override
  public void stop() {
    calls.add("stop");
  }

  @Override
  public boolean isIdle() {
    return idle;
  }

  @BeforeEach
  void beginBetweenTwoLooks() {
    task.wake();
    clock.advance(PERIOD_NS / 2);
  }

  private List<String> callsIn(int periods) {
    calls.clear();
    clock.advance(periods * PERIOD_NS);
    return calls;
  }

  @Test
  void theDutyFollowsTheTerms() {
    assertThat(callsIn(2)).isEmpty();
    term = 3;
    assertThat(callsIn(2)).containsExactly("start", "tick", "tick");
    term = 5; // another member has led between two looks
    assertThat(callsIn(1)).containsExactly("stop", "start", "tick");
    term = LeaderTask.NOT_RESPONSIBLE;
    assertThat(callsIn(2)).containsExactly("stop");
  }

  @Test
  void ticksNeverOverlapAndASlowOneDelaysNoStop() {
    Promise<Void> slow = Promise.promise();
    work = slow::future;
    term = 1;
    assertThat(callsIn(3)).containsExactly("start", "tick");
    term = 2;
    assertThat(callsIn(1)).containsExactly("stop", "start");
    slow.fail("no leader");
    assertThat(callsIn(2)).containsExactly("tick", "tick");
  }

  @Test
  void aTickThatThrowsIsTriedAgain() {
    work =
        () -> {
          throw new IllegalStateException("not yet");
        };
    term = 1;
    assertThat(callsIn(2)).containsExactly("start", "tick", "tick");
  }

  @Test
  void anIdleDutyHasNoTimerUntilItIsWoken() {
    term = 1;
    idle = true;
    assertThat(callsIn(3)).containsExactly("start", "tick");
    assertThat(clock.pendingTimers()).isZero();
    idle = false;
    task.wake();
    assertThat(callsIn(2)).containsExactly("tick", "tick");
  }

  @Test
  void aClosedTaskStopsForGood() {
    term = 1;
    task.wake();
    task.close();
    task.wake();
    assertThat(calls).containsExactly("start", "tick", "stop");
    assertThat(callsIn(2)).isEmpty();
  }
}

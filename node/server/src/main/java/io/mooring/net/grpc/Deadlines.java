package io.mooring.net.grpc;

import io.mooring.eventloop.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks call deadlines on one client event loop. Most clients allow several seconds for a call
 * that completes within milliseconds. A timer would cost as much as the rest of such a call, so
 * timers are started in periodic batches, and only for calls that are still open. Confined to the
 * event loop.
 */
final class Deadlines {
  static final long TIMER_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Loop loop;
  private final List<Deadline> withoutTimer = new ArrayList<>();

  Deadlines(Loop loop) {
    this.loop = loop;
  }

  /**
   * Runs an action at a deadline, unless the returned timer is canceled first.
   *
   * @param deadlineNs the deadline on the event loop's clock
   */
  Loop.Timer at(long deadlineNs, Runnable action) {
    Deadline deadline = new Deadline(deadlineNs, action);
    if (deadlineNs - loop.nowNs() <= TIMER_DELAY_NS) {
      deadline.startTimer();
      return deadline;
    }
    if (withoutTimer.isEmpty()) {
      loop.timer(TIMER_DELAY_NS, this::startPendingTimers);
    }
    withoutTimer.add(deadline);
    return deadline;
  }

  private void startPendingTimers() {
    withoutTimer.forEach(Deadline::startTimer);
    withoutTimer.clear();
  }

  private final class Deadline implements Loop.Timer {
    private final long deadlineNs;
    private @Nullable Runnable action;
    private Loop.@Nullable Timer timer;

    Deadline(long deadlineNs, Runnable action) {
      this.deadlineNs = deadlineNs;
      this.action = action;
    }

    void startTimer() {
      if (action != null) {
        timer = loop.timer(Math.max(0, deadlineNs - loop.nowNs()), action);
      }
    }

    @Override
    public void cancel() {
      action = null;
      if (timer != null) {
        timer.cancel();
      }
    }
  }
}

package io.mooring.net.grpc;

import io.mooring.eventloop.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The deadlines of the calls of one client loop. Most clients give each call some seconds, and the
 * call ends within milliseconds. A timer would cost as much as the rest of such a call, so a call
 * gets one only if it is still open at the next check. Confined to the loop.
 */
final class Deadlines {
  static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Loop loop;
  private final List<Deadline> unchecked = new ArrayList<>();

  Deadlines(Loop loop) {
    this.loop = loop;
  }

  /**
   * Runs an action at a deadline, unless the result is canceled before.
   *
   * @param deadlineNs by the clock of the loop
   */
  Loop.Timer at(long deadlineNs, Runnable action) {
    Deadline deadline = new Deadline(deadlineNs, action);
    if (deadlineNs - loop.nowNs() <= CHECK_NS) {
      deadline.startTimer();
      return deadline;
    }
    if (unchecked.isEmpty()) {
      loop.timer(CHECK_NS, this::check);
    }
    unchecked.add(deadline);
    return deadline;
  }

  private void check() {
    unchecked.forEach(Deadline::startTimer);
    unchecked.clear();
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

package io.mooring.raft;

import io.mooring.base.Check;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;

/**
 * Holds the newest view of the machine and wakes the raft loop for it, but only when the loop waits
 * for one. For most puts it does not: apply answers their callers itself, and the loop sees the
 * view in its next turn, at the latest with the next tick. Many views before a turn cost one
 * wake-up.
 *
 * <p>No view is missed: the loop first declares that it waits and then reads the view; the apply
 * thread first publishes the view and then reads whether the loop waits.
 */
final class AppliedViewSignal {

  private final CoalescingTask turn;
  private volatile View view;

  /** Whether the loop waits. It does from the start, for the end of the replay. */
  private volatile boolean awaited = true;

  /**
   * Begins with the view of the engine as it was opened.
   *
   * @param turn runs on the loop for a new view
   */
  AppliedViewSignal(Loop loop, View view, Runnable turn) {
    this.view = view;
    this.turn = CoalescingTask.soon(loop, turn);
  }

  /** The newest view. Any thread. */
  View view() {
    return view;
  }

  /** Publishes a view, and wakes the loop if it waits. On the apply thread. */
  void published(View now) {
    Check.that(now.appliedIndex() >= view.appliedIndex(), "applied index fell (R9)");
    view = now;
    if (awaited) {
      turn.schedule();
    }
  }

  /**
   * Ends a turn of the loop.
   *
   * @param wanted whether the loop has something to do as soon as more is applied
   * @param knownIndex the applied index that the loop has taken into account
   * @return whether more has been applied since, so that the loop must continue at once
   */
  boolean await(boolean wanted, long knownIndex) {
    awaited = wanted;
    return wanted && view.appliedIndex() > knownIndex;
  }
}

package io.mooring.raft;

import io.mooring.base.Check;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;

/**
 * Holds the state machine's latest view, and wakes the Raft event loop only if the loop is waiting
 * for a new one. For most puts the loop is not waiting: the apply thread responds to their callers
 * directly, and the loop sees the view in its next turn, at the latest on the next tick. Several
 * views before one turn cost a single wakeup.
 *
 * <p>No wakeup is lost, because the loop first declares that it is waiting and then reads the view,
 * while the apply thread first publishes the view and then checks whether the loop is waiting.
 */
final class AppliedViewSignal {

  private final CoalescingTask onNewView;
  private volatile View view;

  /** Whether the loop is waiting. Initially true, because it waits for log replay to finish. */
  private volatile boolean awaited = true;

  /**
   * Starts with the view of the engine as it was opened.
   *
   * @param onNewView runs on the loop when there is a new view
   */
  AppliedViewSignal(Loop loop, View view, Runnable onNewView) {
    this.view = view;
    this.onNewView = CoalescingTask.soon(loop, onNewView);
  }

  /** The latest view. Any thread. */
  View view() {
    return view;
  }

  /** Publishes a view, and wakes the loop if it is waiting. Called on the apply thread. */
  void publish(View newView) {
    Check.that(newView.appliedIndex() >= view.appliedIndex(), "applied index decreased (R9)");
    view = newView;
    if (awaited) {
      onNewView.schedule();
    }
  }

  /**
   * Declares, at the end of a turn, whether the loop is waiting for a new view.
   *
   * @param waiting whether the loop has work to do as soon as more entries are applied
   * @param processedIndex the applied index that the loop has already processed
   * @return whether the loop is waiting and a newer view has already arrived, in which case the
   *     loop must continue immediately
   */
  boolean setWaitingAndCheck(boolean waiting, long processedIndex) {
    awaited = waiting;
    return waiting && view.appliedIndex() > processedIndex;
  }
}

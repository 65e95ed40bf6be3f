package io.mooring.raft;

import io.mooring.machine.Membership;
import io.mooring.machine.View;

/**
 * Reports the apply thread's progress to the Raft event loop. Its methods only enqueue, and return
 * immediately.
 */
public interface AppliedListener {

  /**
   * Called on the apply thread for each applied CONFIG entry, in log order, and before {@link
   * #onApplied} is called with a view that includes the entry.
   *
   * @param index the entry's index
   * @param accepted whether the state machine let the change take effect
   * @param membership the members after this entry, according to the member table (R21)
   */
  default void onConfigChangeApplied(long index, boolean accepted, Membership membership) {}

  /**
   * Called when the entries up to {@code view.appliedIndex()} have been applied and the view has
   * been published. Runs on the apply thread after each engine commit, before any response is sent.
   */
  void onApplied(View view);
}

package io.mooring.raft;

import io.mooring.machine.Membership;
import io.mooring.machine.View;

/** Reports progress of the apply thread to the raft loop. Its methods enqueue and return. */
public interface AppliedListener {

  /**
   * An entry of kind CONFIG has been applied. Called on the apply thread in the order of the log,
   * before {@link #applied} with the view of that entry.
   *
   * @param index of the entry
   * @param accepted whether the machine let the change take effect
   * @param now the members after this index, as the member table has them (R21)
   */
  default void configured(long index, boolean accepted, Membership now) {}

  /**
   * Entries up to {@code view.appliedIndex()} are applied, and the view is published. Called on the
   * apply thread after each engine commit, before any reply.
   */
  void applied(View view);
}

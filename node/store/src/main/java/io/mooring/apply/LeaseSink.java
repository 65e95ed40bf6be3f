package io.mooring.apply;

import io.mooring.machine.View;

/** Receives lease changes. Called on the apply thread, so it must return quickly. */
public interface LeaseSink {

  /**
   * Accepts changes, and the view that contains them. An implementation whose queue is full drops
   * the changes, and loads all leases from a view later.
   */
  void offer(LeaseDelta delta, View view);
}

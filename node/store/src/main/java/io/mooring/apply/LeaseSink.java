package io.mooring.apply;

import io.mooring.machine.View;

/** Receives lease changes. Called on the apply thread, so it must return quickly. */
public interface LeaseSink {

  /**
   * Offers a batch of changes and the view that includes them. If its queue is full, an
   * implementation drops the changes and later reloads all leases from a view.
   */
  void offer(LeaseDelta delta, View view);
}

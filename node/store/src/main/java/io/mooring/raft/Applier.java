package io.mooring.raft;

/** Applies committed entries to the machine, on the apply thread. */
public interface Applier {

  /**
   * Enqueues a batch. Called on the raft loop; returns at once. The core bounds the queue: it hands
   * out no more than {@code maxApplyingBytes} that have not been reported as applied.
   */
  void apply(Committed batch);
}

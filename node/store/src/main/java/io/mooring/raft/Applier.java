package io.mooring.raft;

/** Applies committed entries to the state machine on the apply thread. */
public interface Applier {

  /**
   * Enqueues a batch. Called on the Raft event loop, and returns immediately. The core bounds the
   * queue, because it hands out at most {@code maxApplyingBytes} that have not been reported as
   * applied.
   */
  void apply(CommittedBatch batch);
}

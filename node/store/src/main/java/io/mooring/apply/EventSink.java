package io.mooring.apply;

/**
 * Receives events. The watch hub of each client event loop is a sink. Called on the apply thread,
 * so it must return quickly.
 */
public interface EventSink {

  /**
   * Offers a batch.
   *
   * @return false if the queue is full, in which case the batch is dropped and the hub reads its
   *     events from the engine later
   */
  boolean offer(EventBatch batch);

  /** Returns whether any watcher wants previous values in its events. Any thread. */
  boolean wantsPrevKv();
}

package io.mooring.apply;

/**
 * Receives events; each client loop has one watch hub that does. Called on the apply thread, so it
 * must return quickly.
 */
public interface EventSink {

  /**
   * Accepts a batch.
   *
   * @return false if the queue is full; the batch is dropped, and the hub reads it from the engine
   *     later
   */
  boolean offer(EventBatch batch);

  /** Returns whether some watcher wants previous values in its events. Any thread. */
  boolean wantsPrevKv();
}

package io.mooring.api.storage;

/**
 * Receives notifications from an engine, on the engine's own threads. Implementations must return
 * quickly, handing any work off to another thread. The exception is {@link #batchGrew}.
 */
public interface EngineListener {

  /** The growth of a batch, in bytes, after which an engine calls {@link #batchGrew}. */
  long BATCH_STEP_BYTES = 1 << 20;

  /**
   * Reports that the open {@link WriteBatch} has grown by another {@link #BATCH_STEP_BYTES}. Called
   * on the thread that fills the batch, and may block it while the member frees heap.
   *
   * @param heapBytes the heap that the whole batch uses
   */
  default void batchGrew(long heapBytes) {}

  /**
   * Reports that all commits up to this applied index would survive a crash. The value only
   * increases.
   */
  default void durable(long appliedIndex) {}

  /**
   * Reports that everything below this compact revision has been physically removed. The value only
   * increases.
   */
  default void reclaimed(long revision) {}

  /**
   * Reports that the background writer has finished a transaction, including its sync. {@link
   * MvccEngine#maintain} may now have work to do.
   *
   * @param tookNs the duration of the transaction in nanoseconds
   */
  default void wrote(long tookNs) {}

  /**
   * Reports that one of the engine's background threads hit an unrecoverable failure, so the member
   * must stop. Called at most once.
   */
  void failed(EngineException cause);
}

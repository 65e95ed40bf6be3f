package io.mooring.read;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.storage.MvccEngine;
import io.mooring.base.BackPressure;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Runs reads that may wait for the disk, either on the threads of {@link ReaderThreads} or in the
 * simulator.
 */
@FunctionalInterface
public interface ReaderPool {

  /**
   * Queues a task. May be called on any thread.
   *
   * @return false if the queue is full, in which case the task will not run
   */
  boolean offer(Runnable task);

  /**
   * Like {@link #offer}, for a task that will mostly wait for the disk. Far more of these may run
   * concurrently than there are CPUs.
   */
  default boolean offerCold(Runnable task) {
    return offer(task);
  }

  /**
   * Reports a failed read, which stops the member if the failure shows that its store is corrupt.
   * May be called on any thread.
   */
  default void reportFailure(MvccEngine engine, Throwable cause) {}

  /**
   * Queues work that returns a result. May be called on any thread.
   *
   * @param loop the event loop on which the future completes
   * @param queueFullError the error to fail with if the queue is full
   * @return the work's result, or whatever it threw
   */
  default <T> Future<T> submit(Loop loop, Supplier<T> work, WireError queueFullError) {
    Promise<T> promise = loop.promise();
    boolean accepted =
        offer(() -> {
          try {
            promise.complete(work.get());
          } catch (Throwable e) {
            promise.fail(e); // including Errors, or the client would wait forever
          }
        });
    if (accepted) {
      return promise.future();
    }
    return Future.failedFuture(
        queueFullError == EtcdError.TOO_MANY_REQUESTS
            ? BackPressure.Reason.READERS.exception()
            : queueFullError.exception());
  }

  /** A pool that forwards the failures reported to {@link #reportFailure}. */
  interface Reporting extends ReaderPool {

    /** Sets the handler for failed reads. */
    void reportFailuresTo(BiConsumer<MvccEngine, Throwable> receiver);
  }
}

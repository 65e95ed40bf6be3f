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

/** Runs reads that may wait for a disk: on the threads of {@link Readers}, or in a simulation. */
@FunctionalInterface
public interface ReaderPool {

  /**
   * Queues a task. Any thread.
   *
   * @return false when the queue is full; the task will not run
   */
  boolean offer(Runnable task);

  /**
   * Like {@link #offer}, for a task that will mostly wait for the disk. Many more of these may run
   * at once than there are processors.
   */
  default boolean offerCold(Runnable task) {
    return offer(task);
  }

  /** Reports a failed read, which stops the member if it proves damage to its store. Any thread. */
  default void failed(MvccEngine engine, Throwable cause) {}

  /**
   * Queues work that has a result. Any thread.
   *
   * @param loop the future completes there
   * @param queueFull fails the future when the queue is full
   * @return the result, or what the work threw
   */
  default <T> Future<T> submit(Loop loop, Supplier<T> work, WireError queueFull) {
    Promise<T> promise = loop.promise();
    boolean accepted =
        offer(
            () -> {
              try {
                promise.complete(work.get());
              } catch (Throwable e) {
                promise.fail(e); // errors too, or the client would wait for ever
              }
            });
    if (accepted) {
      return promise.future();
    }
    return Future.failedFuture(
        queueFull == EtcdError.TOO_MANY_REQUESTS
            ? BackPressure.Reason.READERS.exception()
            : queueFull.exception());
  }

  /** A pool that passes on what is reported to {@link #failed}. */
  interface Reporting extends ReaderPool {

    /** Sets the receiver of failed reads. */
    void reportFailuresTo(BiConsumer<MvccEngine, Throwable> receiver);
  }
}

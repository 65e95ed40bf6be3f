package io.mooring.watch;

import io.mooring.api.storage.MvccEngine;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.read.ReaderPool;
import java.util.ArrayDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a hub's reads of large revisions. Only a few run at a time, because their results use memory
 * that is not yet charged to any stream. A read that fails or finds all readers busy is retried.
 * Confined to the hub's event loop.
 */
final class LargeRevisionReads {

  private static final Logger LOG = LoggerFactory.getLogger(LargeRevisionReads.class);

  /** A read that may be retried. Only {@link #read} runs outside the hub's event loop. */
  interface Read<T> {

    /** Returns whether any watcher is still waiting for the result. */
    boolean isNeeded();

    T read(MvccEngine engine);

    void onResult(T result);

    /**
     * Called instead of {@link #onResult} if the read is no longer {@link #isNeeded} when it is
     * dequeued.
     */
    default void onDropped() {}
  }

  private final WatchHub hub;
  private final CoalescingTask retry;
  private final ReaderPool readers;
  private final ArrayDeque<Read<?>> waiting = new ArrayDeque<>();
  private int running;

  LargeRevisionReads(WatchHub hub, ReaderPool readers) {
    this.hub = hub;
    this.retry = CoalescingTask.after(hub.loop(), CatchUp.RETRY_NS, this::startReads);
    this.readers = readers;
  }

  /** Queues a read. There is at most one per stream and one per group of watchers. */
  void submit(Read<?> read) {
    waiting.add(read);
    startReads();
  }

  boolean isIdle() {
    return running == 0 && waiting.isEmpty();
  }

  private void startReads() {
    while (running < hub.limits().maxSlicesInFlight()
        && !retry.isScheduled()
        && !waiting.isEmpty()) {
      Read<?> read = waiting.remove();
      MvccEngine engine = hub.latestView().engine();
      if (!read.isNeeded()) {
        hub.loop().execute(read::onDropped);
      } else if (readers.offer(() -> run(read, engine))) {
        running++;
      } else {
        retryLater(read);
      }
    }
  }

  /** Runs on a reader thread. */
  private <T> void run(Read<T> read, MvccEngine engine) {
    try {
      T result = read.read(engine);
      hub.loop().execute(() -> onSucceeded(read, result));
    } catch (Throwable fault) {
      readers.reportFailure(engine, fault);
      hub.loop().execute(() -> onFailed(read, fault));
    }
  }

  private <T> void onSucceeded(Read<T> read, T result) {
    running--;
    read.onResult(result);
    startReads();
  }

  private void onFailed(Read<?> read, Throwable fault) {
    running--;
    if (read.isNeeded()) {
      LOG.warn("failed to read a large revision for watchers; retrying", fault);
    }
    retryLater(read);
  }

  private void retryLater(Read<?> read) {
    waiting.add(read);
    retry.schedule();
  }
}

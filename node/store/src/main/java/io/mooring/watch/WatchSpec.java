package io.mooring.watch;

import io.mooring.machine.mvcc.KeyRange;

/**
 * A client's request to create a watcher, corresponding to etcd's {@code WatchCreateRequest}.
 *
 * @param watchId the watcher's ID, or 0 to let the server choose one
 * @param range the keys to watch. An empty range is rejected
 * @param startRevision the first revision of interest, or 0 for the next revision. A negative
 *     revision is rejected
 * @param noPut whether to filter out puts
 * @param noDelete whether to filter out deletes
 * @param prevKv whether to include previous values
 * @param progressNotify whether to send progress notifications while there are no events
 * @param fragment whether to split large responses
 */
public record WatchSpec(
    long watchId,
    KeyRange range,
    long startRevision,
    boolean noPut,
    boolean noDelete,
    boolean prevKv,
    boolean progressNotify,
    boolean fragment) {

  /**
   * Heap used by a watcher, excluding its keys: the object itself, and its entries in the {@link
   * WatchSession} and the {@link KeyRangeTree}.
   */
  private static final int WATCHER_BYTES = 450;

  /** Returns the heap that the watcher uses. */
  long heapBytes() {
    byte[] to = range.to();
    return WATCHER_BYTES + (long) range.from().length + (to == null ? 0 : to.length);
  }
}

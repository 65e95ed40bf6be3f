package io.mooring.watch;

import io.mooring.machine.mvcc.KeyRange;

/**
 * A client's request to create a watcher: etcd's {@code WatchCreateRequest}.
 *
 * @param watchId id of the watcher; 0 lets the server choose one
 * @param range keys to watch; an empty range is refused
 * @param startRevision first revision of interest; 0 starts with the next one, a negative revision
 *     is refused
 * @param noPut whether to leave out puts
 * @param noDelete whether to leave out deletes
 * @param prevKv whether to add previous values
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

  /** Heap of a watcher without its keys: the object and its entries in session and tree. */
  private static final int WATCHER_BYTES = 450;

  /** Returns the heap that a watcher takes. */
  long heapBytes() {
    byte[] to = range.to();
    return WATCHER_BYTES + (long) range.from().length + (to == null ? 0 : to.length);
  }
}

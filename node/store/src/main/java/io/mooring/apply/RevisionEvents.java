package io.mooring.apply;

import java.util.List;

/**
 * All events of one main revision, in the order of their operations.
 *
 * @param revision the main revision
 * @param events immutable
 * @param deleteCause the cause of the deletes among the events
 * @param sizeBytes the approximate heap that the events retain. It is computed once, while they are
 *     in the creating thread's CPU cache
 */
public record RevisionEvents(
    long revision, List<ChangeEvent> events, DeleteCause deleteCause, long sizeBytes) {

  private static final int FIXED_BYTES = 48;

  public RevisionEvents(long revision, List<ChangeEvent> events, DeleteCause deleteCause) {
    this(revision, events, deleteCause, sizeOf(events));
  }

  /** Creates events without a known cause, such as those read from the engine's history. */
  public RevisionEvents(long revision, List<ChangeEvent> events) {
    this(revision, events, DeleteCause.UNKNOWN);
  }

  private static long sizeOf(List<ChangeEvent> events) {
    long size = FIXED_BYTES;
    for (int i = 0; i < events.size(); i++) {
      size += events.get(i).sizeBytes();
    }
    return size;
  }
}

package io.mooring.apply;

import java.util.List;

/**
 * All events of one main revision, in the order of their operations.
 *
 * @param revision the main revision
 * @param events immutable
 * @param deleteCause the cause of the deletes among the events
 */
public record RevisionEvents(long revision, List<ChangeEvent> events, DeleteCause deleteCause) {

  /** Creates events without a known cause, such as those read from the engine's history. */
  public RevisionEvents(long revision, List<ChangeEvent> events) {
    this(revision, events, DeleteCause.UNKNOWN);
  }
}

package io.mooring.client;

import io.mooring.api.mvccpb.Event;
import java.util.List;

/** Events of a watch. Those of one revision are never split between updates. Immutable. */
public final class WatchUpdate {

  private final List<WatchEvent> events;
  private final long revision;
  private final boolean listing;

  WatchUpdate(List<Event> events, long revision, boolean listing) {
    this.events = events.stream().map(WatchEvent::new).toList();
    this.revision = revision;
    this.listing = listing;
  }

  /** Returns the events in the order of their revisions. Only a listing can be empty. */
  public List<WatchEvent> events() {
    return events;
  }

  /** Returns the revision up to which the listener has seen the range, with this update. */
  public long revision() {
    return revision;
  }

  /**
   * Returns whether the events come from a {@linkplain Watch#withListing listing}. They are then
   * the difference between what the listener has seen and the range at {@link #revision}.
   */
  public boolean isListing() {
    return listing;
  }
}

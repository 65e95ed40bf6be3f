package io.mooring.client;

import io.mooring.api.mvccpb.Event;
import java.util.List;

/**
 * A batch of watch events. The events of one revision are never split across updates. Immutable.
 */
public final class WatchUpdate {

  private final List<WatchEvent> events;
  private final long revision;
  private final boolean listing;

  WatchUpdate(List<Event> events, long revision, boolean listing) {
    this.events = events.stream().map(WatchEvent::new).toList();
    this.revision = revision;
    this.listing = listing;
  }

  /** Returns the events in revision order. Only a listing can be empty. */
  public List<WatchEvent> events() {
    return events;
  }

  /** Returns the revision up to which the listener has seen the range, including this update. */
  public long revision() {
    return revision;
  }

  /**
   * Returns whether the events come from a {@linkplain Watch#withListing listing}. If so, they are
   * the difference between what the listener has seen and the range at {@link #revision}.
   */
  public boolean isListing() {
    return listing;
  }
}

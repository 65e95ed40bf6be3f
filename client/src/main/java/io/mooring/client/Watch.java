package io.mooring.client;

import java.util.Objects;

/** What {@link MooringClient#watch} observes. Immutable: each option returns a new one. */
public final class Watch {

  final KeyRange range;
  final long revision;
  final boolean previous;
  final boolean listing;

  private Watch(KeyRange range, long revision, boolean previous, boolean listing) {
    if (listing && revision != 0) {
      throw new IllegalArgumentException(
          "a watch can start with a listing or at a revision, but not both");
    }
    this.range = range;
    this.revision = revision;
    this.previous = previous;
    this.listing = listing;
  }

  /** Observes one key. */
  public static Watch key(String key) {
    return of(KeyRange.key(key));
  }

  /** Observes the keys that begin with a prefix. */
  public static Watch prefix(String prefix) {
    return of(KeyRange.prefix(prefix));
  }

  /** Observes a range, from the moment of {@link Watcher#ready} unless an option says otherwise. */
  public static Watch of(KeyRange range) {
    return new Watch(Objects.requireNonNull(range, "range"), 0, false, false);
  }

  /** Starts with the events of a revision, inclusive. It must be positive. */
  public Watch fromRevision(long first) {
    return new Watch(range, Op.checkPositive("the revision", first), previous, listing);
  }

  /** Asks for {@link WatchEvent#previous}. */
  public Watch withPrevious() {
    return new Watch(range, revision, true, listing);
  }

  /**
   * Starts with one update that holds a put for each existing key, even if there is none. When
   * events that the watch has not seen are compacted or too large, or the store was restored, it
   * lists again and delivers the difference instead of failing. For that it keeps all keys of the
   * range in memory, but no values.
   */
  public Watch withListing() {
    return new Watch(range, revision, previous, true);
  }
}

package io.mooring.client;

import java.util.Objects;

/**
 * Specifies what {@link MooringClient#watch} watches. Immutable: each option method returns a new
 * instance.
 */
public final class Watch {

  final KeyRange range;
  final long revision;
  final boolean withPrevKv;
  final boolean listing;
  final boolean mayStartStale;

  private Watch(KeyRange range, long revision, boolean withPrevKv, boolean listing) {
    this(range, revision, withPrevKv, listing, false);
  }

  private Watch(
      KeyRange range, long revision, boolean withPrevKv, boolean listing, boolean mayStartStale) {
    if (listing && revision != 0) {
      throw new IllegalArgumentException(
          "a watch can start with a listing or at a revision, but not both");
    }
    this.range = range;
    this.revision = revision;
    this.withPrevKv = withPrevKv;
    this.listing = listing;
    this.mayStartStale = mayStartStale;
  }

  /** Watches one key. */
  public static Watch key(String key) {
    return of(KeyRange.key(key));
  }

  /** Watches the keys that begin with a prefix. */
  public static Watch prefix(String prefix) {
    return of(KeyRange.prefix(prefix));
  }

  /**
   * Watches a range. By default, the watch starts at the moment it becomes {@linkplain
   * Watcher#ready ready}.
   */
  public static Watch of(KeyRange range) {
    return new Watch(Objects.requireNonNull(range, "range"), 0, false, false);
  }

  /** Starts at the given revision, inclusive. The revision must be positive. */
  public Watch fromRevision(long first) {
    return new Watch(range, Op.checkPositive("the revision", first), withPrevKv, listing);
  }

  /** Requests the version before each change, which {@link WatchEvent#previous} returns. */
  public Watch withPrevious() {
    return new Watch(range, revision, true, listing);
  }

  /**
   * Starts with a listing: one update that contains a put for each existing key, delivered even if
   * the range is empty. If undelivered events have been compacted or are too large, or the store is
   * restored, the watch does not fail: it lists the range again and delivers the difference. To do
   * so, it keeps all of the range's keys in memory, but not their values.
   */
  public Watch withListing() {
    return new Watch(range, revision, withPrevKv, true);
  }

  /**
   * Like {@link #withListing}, but if there is no leader, the first listing is the last state of a
   * member or read replica. Once there is a leader, the watch delivers the difference.
   */
  public Watch withLastKnownListing() {
    return new Watch(range, revision, withPrevKv, true, true);
  }
}

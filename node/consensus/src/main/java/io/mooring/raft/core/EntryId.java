package io.mooring.raft.core;

/**
 * Identifies a log entry. Two logs that contain the same ID are identical up to that entry.
 *
 * @param index the position in the log, or 0 for the position before the first entry
 * @param term the term of the entry at that position
 */
public record EntryId(long index, long term) {

  /** The position before the first entry. */
  public static final EntryId ZERO = new EntryId(0, 0);

  public static EntryId of(Entry entry) {
    return new EntryId(entry.index(), entry.term());
  }

  @Override
  public String toString() {
    return index + "@" + term;
  }
}

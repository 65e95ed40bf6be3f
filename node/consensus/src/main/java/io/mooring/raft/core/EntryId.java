package io.mooring.raft.core;

/**
 * Identifies an entry. Two logs that contain the same id are equal up to there.
 *
 * @param index position in the log; 0 for the position before the first entry
 * @param term of the entry at that position
 */
public record EntryId(long index, long term) {

  /** Before the first entry. */
  public static final EntryId ZERO = new EntryId(0, 0);

  /** The id of an entry. */
  public static EntryId of(Entry entry) {
    return new EntryId(entry.index(), entry.term());
  }

  @Override
  public String toString() {
    return index + "@" + term;
  }
}

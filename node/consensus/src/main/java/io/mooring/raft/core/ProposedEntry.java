package io.mooring.raft.core;

/**
 * A proposal: an entry to which the leader has not yet given an index and a term.
 *
 * @param kind a command or a configuration change
 * @param data shared, not copied; must not change afterwards
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record ProposedEntry(Entry.Kind kind, byte[] data) {

  /** The size of the entry, as all bounds count it. */
  public long sizeBytes() {
    return Entry.sizeBytes(data.length);
  }
}

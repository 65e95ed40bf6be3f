package io.mooring.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * A proposal: an entry to which the leader has not yet given an index and a term.
 *
 * @param kind a command or a configuration change
 * @param data shared, not copied; must not change afterwards
 * @param lagLimit null for an unconditional proposal
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record ProposedEntry(Entry.Kind kind, byte[] data, @Nullable LagLimit lagLimit) {

  /** An unconditional proposal. */
  public ProposedEntry(Entry.Kind kind, byte[] data) {
    this(kind, data, null);
  }

  /** The size of the entry, as all bounds count it. */
  public long sizeBytes() {
    return Entry.sizeBytes(data.length);
  }
}

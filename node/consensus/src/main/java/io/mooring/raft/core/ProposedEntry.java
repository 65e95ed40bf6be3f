package io.mooring.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * A proposal: an entry to which the leader has not yet assigned an index and term.
 *
 * @param kind a command or a configuration change
 * @param data shared rather than copied; must not be modified afterward
 * @param lagLimit null for an unconditional proposal
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record ProposedEntry(Entry.Kind kind, byte[] data, @Nullable LagLimit lagLimit) {

  /** Creates an unconditional proposal. */
  public ProposedEntry(Entry.Kind kind, byte[] data) {
    this(kind, data, null);
  }

  /** Returns the size that counts toward all byte limits. */
  public long sizeBytes() {
    return Entry.sizeBytes(data.length);
  }
}

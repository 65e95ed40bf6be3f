package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.List;

/**
 * The initial state of the Raft core, all of which is durable on this member.
 *
 * <pre>
 *   base | retained … applied | entries …
 * </pre>
 *
 * @param hardState the latest stored term and vote
 * @param applied the last entry that the state machine has applied
 * @param configuration the configuration after that entry, as stored by the state machine (R21)
 * @param base the entry before the retained ones
 * @param retained applied entries to keep in memory for slightly lagging members, in case this
 *     member becomes leader
 * @param entries the consecutive entries after {@code applied}
 * @param commitIndex the stored commit index, which is raised to the applied index if it is lower
 */
public record RaftStart(
    HardState hardState,
    EntryId applied,
    Configuration configuration,
    EntryId base,
    List<Entry> retained,
    List<Entry> entries,
    long commitIndex) {

  /** Validates that the parts are contiguous and include the commit index. */
  public RaftStart {
    retained = List.copyOf(retained);
    entries = List.copyOf(entries);
    Check.that(
        base.index() + retained.size() == applied.index(),
        "retained entries do not end at the applied index (R26)",
        applied.index());
    commitIndex = Math.max(commitIndex, applied.index());
    long last = applied.index() + entries.size();
    Check.that(commitIndex <= last, "commit index beyond the log (R27)", commitIndex, last);
  }

  /** Creates an initial state with no retained entries. */
  public RaftStart(
      HardState hardState,
      EntryId applied,
      Configuration configuration,
      List<Entry> entries,
      long commitIndex) {
    this(hardState, applied, configuration, applied, List.of(), entries, commitIndex);
  }

  /** Returns the initial state of a new member. */
  public static RaftStart first(Configuration configuration) {
    return new RaftStart(HardState.NONE, EntryId.ZERO, configuration, List.of(), 0);
  }
}

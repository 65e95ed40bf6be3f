package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.List;

/**
 * The state with which a core begins. All of it is durable on this member.
 *
 * <pre>
 *   base | retained … applied | entries …
 * </pre>
 *
 * @param hardState newest stored
 * @param applied last entry that the machine has applied
 * @param configuration in force after that entry, as the machine stores it (R21)
 * @param base the entry before the retained ones
 * @param retained applied entries that stay in memory, for members that are slightly behind when
 *     this one leads
 * @param entries behind the applied one, without a gap
 * @param commitIndex as stored; raised to the applied index if it is older
 */
public record RaftStart(
    HardState hardState,
    EntryId applied,
    Configuration configuration,
    EntryId base,
    List<Entry> retained,
    List<Entry> entries,
    long commitIndex) {

  /** Validates the order of the parts. */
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

  /** A start without retained entries. */
  public RaftStart(
      HardState hardState,
      EntryId applied,
      Configuration configuration,
      List<Entry> entries,
      long commitIndex) {
    this(hardState, applied, configuration, applied, List.of(), entries, commitIndex);
  }

  /** The start of a new member. */
  public static RaftStart first(Configuration configuration) {
    return new RaftStart(HardState.NONE, EntryId.ZERO, configuration, List.of(), 0);
  }
}

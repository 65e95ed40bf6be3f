package io.mooring.raft;

import io.mooring.eventloop.Reply;
import io.mooring.machine.Outcome;
import io.mooring.raft.core.Entry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Committed entries for the machine, in order and without gaps.
 *
 * @param entries immutable, not empty
 * @param replies one for each entry: the caller on this member that waits for its outcome, or null
 */
public record Committed(List<Entry> entries, List<@Nullable Reply<Outcome>> replies) {

  /** Returns the entries from a position on. */
  public Committed from(int position) {
    int size = entries.size();
    return new Committed(entries.subList(position, size), replies.subList(position, size));
  }
}

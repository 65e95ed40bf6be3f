package io.mooring.raft;

import io.mooring.eventloop.Reply;
import io.mooring.machine.Outcome;
import io.mooring.raft.core.Entry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of consecutive committed entries for the state machine.
 *
 * @param entries immutable and never empty
 * @param replies for each entry, the caller on this member that is waiting for its outcome, or null
 */
public record CommittedBatch(List<Entry> entries, List<@Nullable Reply<Outcome>> replies) {

  /** Returns the part of this batch that starts at {@code position}. */
  public CommittedBatch from(int position) {
    int size = entries.size();
    return new CommittedBatch(entries.subList(position, size), replies.subList(position, size));
  }
}

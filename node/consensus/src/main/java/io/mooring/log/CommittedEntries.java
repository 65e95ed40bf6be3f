package io.mooring.log;

import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import java.util.List;

/**
 * A run of consecutive committed entries.
 *
 * @param previous the entry immediately before them
 * @param entries never empty
 */
public record CommittedEntries(EntryId previous, List<Entry> entries) {}

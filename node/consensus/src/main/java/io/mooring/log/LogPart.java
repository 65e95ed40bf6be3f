package io.mooring.log;

import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import java.util.List;

/**
 * Consecutive committed entries.
 *
 * @param previous the entry right before them
 * @param entries at least one
 */
public record LogPart(EntryId previous, List<Entry> entries) {}

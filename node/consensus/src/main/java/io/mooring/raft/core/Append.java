package io.mooring.raft.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch for the on-disk log. The driver writes and syncs it, and then calls {@link
 * Raft#reportPersisted}. The core hands out the next batch only after that call, so everything that
 * arrives in the meantime shares one fsync.
 *
 * @param hardState the term and vote to store, or null if they are unchanged
 * @param entries consecutive entries that follow the last persisted one; may be empty
 * @param commitIndex the highest committed index among the entries on disk. After a restart, the
 *     member applies entries up to this index before it contacts other members
 * @param persisted the durable state after the fsync
 */
public record Append(
    @Nullable HardState hardState, List<Entry> entries, long commitIndex, Persisted persisted) {}

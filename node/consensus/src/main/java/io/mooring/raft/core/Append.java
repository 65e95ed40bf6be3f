package io.mooring.raft.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One batch for the log on disk, to be written, synced and then reported by {@link Raft#persisted}.
 * The core hands out the next batch only after that, so everything that arrives meanwhile shares
 * one sync.
 *
 * @param hardState to be stored with it; null if the stored one is still valid
 * @param entries following the last persisted one, without a gap; may be empty
 * @param commitIndex last committed index among the entries on disk; a restart applies them up to
 *     there before it contacts other members
 * @param persisted the durable state after the sync
 */
public record Append(
    @Nullable HardState hardState, List<Entry> entries, long commitIndex, Persisted persisted) {}

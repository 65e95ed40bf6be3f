package io.mooring.raft.core;

/**
 * Describes a snapshot of the entire state machine as of one entry. The state itself never passes
 * through the core.
 *
 * @param last the last entry in the snapshot, which is committed
 * @param configuration the configuration after that entry
 */
public record SnapshotMetadata(EntryId last, Configuration configuration) {}

package io.mooring.raft.core;

/**
 * Describes a snapshot: the machine's whole state after one entry. The state itself never passes
 * through the core.
 *
 * @param last the last entry that the state contains; committed
 * @param configuration in force after that entry
 */
public record SnapshotMetadata(EntryId last, Configuration configuration) {}

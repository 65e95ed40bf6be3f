package io.mooring.raft.core;

/**
 * The durable state of a member. It names the last entry by index and term, because the entry at
 * that index may have been replaced since it was written (R11).
 *
 * @param hardState newest durable one
 * @param last newest durable entry
 */
public record Persisted(HardState hardState, EntryId last) {}

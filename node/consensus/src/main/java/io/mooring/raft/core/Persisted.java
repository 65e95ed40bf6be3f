package io.mooring.raft.core;

/**
 * A member's durable state. It identifies the last entry by both index and term, because the entry
 * at that index may have been replaced since it was written (R11).
 *
 * @param hardState the latest durable term and vote
 * @param last the last durable entry
 */
public record Persisted(HardState hardState, EntryId last) {}

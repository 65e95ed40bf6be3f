package io.mooring.raft.core;

/**
 * A confirmed read. An answer from a state that has applied the index is linearizable.
 *
 * @param context as passed to {@link Raft#readIndex}
 * @param index that must be applied before the read is answered
 */
public record ReadState(long context, long index) {}

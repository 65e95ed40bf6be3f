package io.mooring.raft.core;

/**
 * A confirmed read. An answer from a state that has applied the index is linearizable. The index
 * may never be committed (R34), so a state that has applied an entry of a later term counts too.
 *
 * @param context as passed to {@link Raft#readIndex}
 * @param index that must be applied before the read is answered
 * @param leaderBacklog entries up to that index that the leader had not applied when it confirmed
 *     the read. Used only to measure lag, never to answer a read
 */
public record ReadState(long context, long index, long leaderBacklog) {}

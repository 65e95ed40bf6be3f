package io.mooring.raft.core;

/**
 * A confirmed read. Serving it from a state that has applied {@code index} is linearizable. That
 * index may never be committed (R34), so a state that has applied an entry of a later term
 * qualifies too.
 *
 * @param context the value passed to {@link Raft#readIndex}
 * @param index the index that must be applied before the read is served
 * @param leaderBacklog the number of entries up to that index that the leader had not applied when
 *     it confirmed the read. Used only to measure lag, never to serve a read
 */
public record ReadState(long context, long index, long leaderBacklog) {}

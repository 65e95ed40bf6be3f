package io.mooring.raft.core;

/**
 * A condition on a proposal that was checked against a possibly stale state. The leader appends the
 * proposal only if that state lags the log by at most {@code maxBytes}, and otherwise rejects it as
 * {@link Rejection#STALE}. This bounds the staleness without a clock or an extra round trip (M16).
 *
 * @param appliedIndex the applied index of that state
 * @param maxBytes the maximum size of the leader's log after that index
 */
public record LagLimit(long appliedIndex, long maxBytes) {}

package io.mooring.raft.core;

/**
 * A condition on a proposal that was checked against a possibly stale state. The leader appends it
 * only if that state is missing little of the log, and otherwise refuses it as {@link
 * Refusal#STALE}. This bounds the staleness without a clock or an extra round trip (M16).
 *
 * @param appliedIndex of that state
 * @param maxBytes the most that the leader's log may contain after that index
 */
public record LagLimit(long appliedIndex, long maxBytes) {}

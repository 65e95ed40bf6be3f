package io.mooring.raft.core;

/**
 * Asks for entries that a member needs and that are no longer in memory. {@link Raft#logRead}
 * reports the result.
 *
 * @param memberId the member that is behind
 * @param term in which this member leads
 * @param previousIndex index of the entry before the first one to read
 * @param committedIndex last index that may be read; committed and applied here
 * @param maxBytes size at which to stop; the last entry may exceed it
 */
public record LogRead(
    long memberId, long term, long previousIndex, long committedIndex, long maxBytes) {}

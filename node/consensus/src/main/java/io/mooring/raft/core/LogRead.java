package io.mooring.raft.core;

/**
 * A request to read entries from disk for a member that needs entries which are no longer in
 * memory. The driver reports the result with {@link Raft#reportLogRead}.
 *
 * @param memberId the lagging member
 * @param term the term in which this member is leader
 * @param previousIndex the index of the entry before the first one to read
 * @param committedIndex the last index that may be read, which is committed and applied on this
 *     member
 * @param maxBytes the size at which to stop; the last entry may exceed it
 */
public record LogRead(
    long memberId, long term, long previousIndex, long committedIndex, long maxBytes) {}

package io.mooring.machine;

import java.util.List;

/**
 * The voters and learners in the member table. Raft adopts a new membership as soon as the change
 * to the table is applied.
 *
 * <p>Each command changes at most one voter, so no joint configuration is needed. The only
 * exception is forcing a new cluster, which only a single member may do.
 *
 * @param voters an immutable list of IDs in ascending unsigned order; empty on a joining member
 *     that does not know the cluster yet
 * @param learners in the same form as {@code voters}
 */
public record Membership(List<Long> voters, List<Long> learners) {}

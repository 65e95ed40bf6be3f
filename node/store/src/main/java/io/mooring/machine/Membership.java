package io.mooring.machine;

import java.util.List;

/**
 * The members that take part in consensus, taken from the member table. Consensus uses a new
 * membership as soon as the table is applied.
 *
 * <p>Each command changes at most one voter, so a change needs no joint configuration. The only
 * exception is the forced creation of a new cluster, which only a single member may do.
 *
 * @param voters unsigned ids, ascending; immutable; empty on a member that has joined and does not
 *     know the cluster yet
 * @param learners in the same form
 */
public record Membership(List<Long> voters, List<Long> learners) {}

/**
 * The Raft algorithm as a deterministic state machine, called the <em>core</em>. Its inputs are
 * method calls. Its driver works in <em>turns</em>: it passes in the pending inputs, and then
 * collects the output as one {@link Ready}. The core is called by one thread at a time: the Raft
 * event loop in a member, or a test in a simulation. It has no I/O, clock, threads or randomness of
 * its own, so the same inputs always produce the same outputs.
 *
 * <p>Reading order: {@link Configuration} and {@link Quorum} define which members count toward a
 * quorum, {@link RaftLog} holds this member's entries, {@link Message} defines the protocol, {@link
 * Role} and its implementations define the behavior of a follower, candidate and leader, and {@link
 * Raft} switches between the roles.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.raft.core;

import org.jspecify.annotations.NullMarked;

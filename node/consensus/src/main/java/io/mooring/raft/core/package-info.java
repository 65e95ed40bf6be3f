/**
 * The Raft algorithm as a plain object: inputs are method calls, the output is one {@link Ready} a
 * turn. One thread at a time calls it, the raft loop in a member and a test in a simulation. It has
 * no I/O, clock, thread or randomness of its own, so the same inputs always give the same outputs.
 *
 * <p>Reading order: {@link Configuration} and {@link Quorum} define which members count, {@link
 * RaftLog} what this member holds, {@link Message} what members send to each other, {@link Role}
 * and its classes what a member does as follower, candidate or leader, and {@link Raft} when it
 * changes from one to another.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.raft.core;

import org.jspecify.annotations.NullMarked;

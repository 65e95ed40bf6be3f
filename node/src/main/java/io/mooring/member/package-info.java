/**
 * A member as a whole: its threads, the assembly of its parts, its start and its stop.
 *
 * <p>{@link io.mooring.member.RunningMember} starts and closes all parts; the lowest of them is
 * {@link io.mooring.member.MemberCore}, which replicates. {@link io.mooring.member.EmbeddedMember}
 * adds what one needs inside another program: free ports, a temporary directory, and threads for
 * the start and the stop.
 *
 * <p>This package connects all the packages below it, on the thread that starts and stops the
 * member, which may block. Requests of clients never pass through it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member;

import org.jspecify.annotations.NullMarked;

/**
 * A member as a whole: its threads, the assembly of its parts, its start and its stop.
 *
 * <p>{@link io.mooring.member.MemberStart} leads through the stages of a start, around those of the
 * package {@link io.mooring.replica}, to a {@link io.mooring.member.RunningMember}. {@link
 * io.mooring.member.EmbeddedMember} adds what one needs inside another program: free ports, a
 * temporary directory, and threads for the start and the stop.
 *
 * <p>This package connects all the packages below it, on the thread that starts and stops the
 * member, which may block. Requests of clients never pass through it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member;

import org.jspecify.annotations.NullMarked;

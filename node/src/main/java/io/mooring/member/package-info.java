/**
 * Assembles a complete member: its threads, its components, and its startup and shutdown.
 *
 * <p>Start with {@link io.mooring.member.MemberStartup}, which runs the startup stages, each
 * wrapping a stage from {@link io.mooring.store}, and produces a {@link
 * io.mooring.member.RunningMember}. {@link io.mooring.member.EmbeddedMember} adds what a member
 * needs inside an application: free ports, a temporary directory, and threads for startup and
 * shutdown. {@link io.mooring.member.ProcessRole} holds what differs for a read replica.
 *
 * <p>This package wires together all the packages below it. It does so on the thread that starts
 * and stops the member, which may block. Client requests never pass through it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member;

import org.jspecify.annotations.NullMarked;

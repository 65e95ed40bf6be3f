/**
 * Runs work that one member, normally the leader, does for the whole cluster. Start with {@link
 * io.mooring.registry.leader.LeaderTask}, which runs such work, and {@link
 * io.mooring.registry.leader.TaskAssignment}, which picks the member.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.leader;

import org.jspecify.annotations.NullMarked;

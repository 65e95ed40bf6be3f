/**
 * Connects a member's Raft driver and services to the other members, using the {@code peer}
 * package. Start with {@link io.mooring.member.peers.ClusterNetwork}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.peers;

import org.jspecify.annotations.NullMarked;

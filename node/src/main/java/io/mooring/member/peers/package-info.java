/**
 * Connects a member's Raft and services with the other members, over the package {@code peer}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.peers;

import org.jspecify.annotations.NullMarked;

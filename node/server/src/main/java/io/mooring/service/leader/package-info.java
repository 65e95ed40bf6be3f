/**
 * Forwards requests that only the leader can serve: lease renewals, TTL queries and learner
 * promotion. Start with {@link io.mooring.service.leader.LeaderRouter}.
 *
 * <p>Results arrive on the requesting event loop. This package opens no sockets; the member
 * supplies a {@link io.mooring.service.leader.LeaderClient}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.leader;

import org.jspecify.annotations.NullMarked;

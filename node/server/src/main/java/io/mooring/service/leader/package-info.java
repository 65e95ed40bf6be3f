/**
 * The way to the leader, for requests that only the leader can answer: the time of leases, and the
 * promotion of learners.
 *
 * <p>Results arrive on the loop that asked. This package has no sockets; the member gives it a
 * {@link io.mooring.service.leader.LeaderClient}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.leader;

import org.jspecify.annotations.NullMarked;

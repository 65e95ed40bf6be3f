/**
 * Lets members with no data bootstrap or join a cluster, with {@code initial-cluster-state auto} or
 * {@code join}. Start with {@link JoinDecision} and {@link LeaderDecision}.
 *
 * <pre>
 *   joining member                                      leader
 *   ClusterSearch, using JoinDecision   -- join -->     JoinService, using LeaderDecision
 *   responds at its peer URL            <-- probe --    verifies it, if it replaces a member
 *   runs as a learner                                   removes its predecessor, adds it
 *   LearnerPromotion, once it keeps up  -- promote -->  makes it a voter
 *
 *   ClusterSearch            <-- "the cluster exists" --  ClusterAnnouncer, on every member
 *   ClusterSearch            <-- "bootstrap now" -------  mooring init
 * </pre>
 *
 * <p>The two decisions are pure functions, and their drivers run on any loop, so the simulator
 * covers all of them. Every step is safe to retry, and a new leader needs no state from earlier
 * leaders. Only the ordinary membership commands are replicated. Nothing here shrinks a cluster,
 * restores one, or removes a voter just because it is down.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.membership;

import org.jspecify.annotations.NullMarked;

/**
 * How members without data find their way into a cluster, with {@code initial-cluster-state auto}
 * or {@code join}. Internal.
 *
 * <pre>
 *   a newcomer                                        the leader
 *   ClusterSearch, by NewcomerDecision   -- join -->  JoinService, by LeaderDecision
 *   answers at its peer URL             <-- probe --    finds it there, if it replaces a member
 *   runs as a learner                                   removes its predecessor, adds it
 *   Promotion, once it keeps up       -- promote -->    makes it a voter
 *
 *   ClusterSearch              <-- "it still exists" --  ClusterAnnouncer, of every member
 *   ClusterSearch              <-- "found it now" -----  mooring init
 * </pre>
 *
 * <p>The two decisions are pure functions, and their drivers run on any loop, so the simulator runs
 * all of them. Each step can be repeated, and a new leader needs no memory of earlier ones. Only
 * the ordinary commands of membership are replicated. Nothing here shrinks a cluster, restores one,
 * or removes a voter for its absence alone.
 */
@NullMarked
package io.mooring.membership;

import org.jspecify.annotations.NullMarked;

/**
 * Keeps the time of leases while this member leads: it renews them, replicates the remaining time
 * of long ones, and proposes to revoke those that have expired. It runs on one event loop, in
 * nanoseconds of the member's {@code Clock}. It never changes a lease itself: which leases exist is
 * replicated state ({@code machine.lease}), and changes only through consensus.
 *
 * <p>A renewal through a follower takes this path. One on the leader goes straight to {@code
 * LeaseExpiry}, and shares a ReadIndex with the others that are waiting there.
 *
 * <pre>
 *   follower                                    leader
 *
 *   client loop  LeaseService: permission
 *                LeaseClient: one message per
 *                  turn, with the Raft term
 *   raft loop    PeerNetwork -- Raft stream --&gt; raft loop   RaftDriver: same term? a quorum?
 *                (gRPC if it is congested)                    which commands are unapplied?
 *                                               lease loop  LeaseExpiry: renew now, if confirmed
 *                                                             and no such command affects the
 *                                                             leases; otherwise ReadIndex first
 *   client loop &lt;-- raft loop &lt;---- TTLs ------ raft loop
 * </pre>
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.lease;

import org.jspecify.annotations.NullMarked;

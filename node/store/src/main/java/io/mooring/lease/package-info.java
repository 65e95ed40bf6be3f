/**
 * Tracks lease deadlines while this member is the leader. It renews leases, checkpoints the
 * remaining TTL of long ones, and proposes the revocation of expired ones. Start with {@link
 * io.mooring.lease.LeaseExpiry}.
 *
 * <p>{@link io.mooring.lease.LeaseDelegate} is the exception: it runs on every member and read
 * replica, and renews the registrations that the leader has delegated to it.
 *
 * <p>Everything else runs on one {@code Strand}: periodic work on the lease event loop, and
 * renewals on the thread that delivers them, unless the strand is busy. Times are nanoseconds on
 * the member's {@code Clock}. This package never modifies a lease directly: the set of leases is
 * replicated state ({@code machine.lease}), and changes only through consensus.
 *
 * <p>The diagram shows a renewal that a follower forwards. A renewal sent to the leader goes
 * straight to {@code Renewals}, which requests a ReadIndex for it.
 *
 * <pre>
 *   follower                                    leader
 *
 *   client loop  LeaseService: permission
 *                RenewalForwarder: one message
 *                  per batch, with the Raft term
 *   raft loop    PeerNetwork -- Raft stream --&gt; raft loop   RaftDriver: same term? a quorum?
 *                (also gRPC if it is late)                    which commands are unapplied?
 *                                               strand      Renewals: renew now, if confirmed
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

/**
 * Keeps the time of leases while this member leads: it renews them, replicates the remaining time
 * of long ones, and proposes to revoke those that have expired. It runs on one event loop, in
 * nanoseconds of the member's {@code Clock}. It never changes a lease itself: which leases exist is
 * replicated state ({@code machine.lease}), and changes only through consensus.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.lease;

import org.jspecify.annotations.NullMarked;

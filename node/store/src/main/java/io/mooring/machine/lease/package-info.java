/**
 * Leases as replicated state: which leases exist, their TTLs, and the keys attached to them. Start
 * with {@link io.mooring.machine.lease.LeaseTable}. The tables are immutable: the apply thread
 * creates new ones, and any thread may read them. Deadlines are not stored here, but tracked by the
 * {@code io.mooring.lease} package.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.lease;

import org.jspecify.annotations.NullMarked;

/**
 * Leases as replicated state: which leases exist, their TTLs, and which keys are attached to them.
 * The tables are immutable: the apply thread creates new ones, any thread may read them. Deadlines
 * are never stored here; the package {@code lease} keeps them.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.lease;

import org.jspecify.annotations.NullMarked;

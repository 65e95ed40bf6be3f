/**
 * Admission control: decides whether a write may be proposed. The check cannot come later, because
 * every member must apply a committed command, and replays it at startup. A command that exhausts
 * the heap or the disk would therefore stop them all.
 *
 * <p>Start with {@link io.mooring.admission.Admission}, which lists every reason for a rejection.
 * {@link io.mooring.admission.DiskSpaceMonitor} measures this member's disks, and {@link
 * io.mooring.admission.ClusterCapacity} tracks the limits of the most constrained member.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.admission;

import org.jspecify.annotations.NullMarked;

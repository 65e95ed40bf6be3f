/**
 * Decides whether a write may be proposed. Afterwards it is too late: every member must apply a
 * committed command, and again at each start, so one that exhausts a heap or a disk stops them all.
 *
 * <pre>
 *   a write that would                    is refused with           see
 *   fill the quota, a disk or LMDB's map  NOSPACE                   SpaceAlarms
 *   change more keys than a heap holds    "too many keys at once"   Estimate
 *   be too large for a heap               "too large"               Admission
 *   write more than a disk has left       "too little disk space"   Estimate
 *   give a lease too many keys to expire  "use another lease"       FullLeases
 *   join too many open transactions       "too many requests"       Admission
 * </pre>
 *
 * <p>{@link io.mooring.admission.DiskSpace} measures this member, and {@link
 * io.mooring.admission.ClusterCapacity} knows what the smallest member can take.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.admission;

import org.jspecify.annotations.NullMarked;

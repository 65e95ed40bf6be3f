/**
 * Admission control: decides whether a write may be proposed. The check cannot come later, because
 * every member must apply a committed command, and replays it at startup. A command that exhausts
 * the heap or the disk would therefore stop them all.
 *
 * <pre>
 *   a write that would                    is rejected with         see
 *   fill the quota, a disk or LMDB's map  NOSPACE                  SpaceAlarms
 *   change more keys than a heap holds    "too many keys at once"  CostEstimate
 *   be too large for a heap               "too large"              Admission
 *   write more than a disk has left       "too little disk space"  CostEstimate
 *   give a lease too many keys to expire  "use another lease"      LeaseSizeLimit
 *   join too many open transactions       "too many requests"      Admission
 * </pre>
 *
 * <p>Start with {@link io.mooring.admission.Admission}. {@link
 * io.mooring.admission.DiskSpaceMonitor} measures this member's disks, and {@link
 * io.mooring.admission.ClusterCapacity} tracks the limits of the most constrained member.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.admission;

import org.jspecify.annotations.NullMarked;

/**
 * The policy for outages: when a lease or a probed instance outlives its deadline, because the
 * fault may be that of the network or of the cluster (G2).
 *
 * <pre>
 *   PauseDetector   for how long a loop could not run
 *   Outages         when clients got no answers: a silent member, no leader, a pause
 *   Loss            whether too many of a group have fallen silent together
 *   HoldPolicy      decides from these facts, and has no state
 * </pre>
 *
 * <p>Nothing here changes the store. The packages {@code lease} and {@code health} keep the
 * deadlines, ask the policy on their own loops, and carry out its decisions.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.outage;

import org.jspecify.annotations.NullMarked;

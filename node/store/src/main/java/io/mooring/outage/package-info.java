/**
 * The outage policy: decides when a lease or a probed instance outlives its deadline, because the
 * fault may lie with the network or the cluster rather than the instance (G2). Start with {@link
 * DeferralPolicy}.
 *
 * <pre>
 *   PauseDetector   how long a loop was unable to run
 *   OutageHistory   when clients got no responses: an unresponsive member, no leader, a pause
 *   RegionTracker   which regions are lost
 *   FailureRatio    whether too much of a group has become unresponsive at the same time
 *   DeferralPolicy  decides based on these facts; stateless
 * </pre>
 *
 * <p>Nothing here changes the store. The {@code lease} and {@code health} packages track the
 * deadlines, consult the policy on their own loops, and carry out its decisions.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.outage;

import org.jspecify.annotations.NullMarked;

/**
 * Simulated event loops, clocks and disks, on which a member's components run in unit tests and in
 * the simulator. Start with {@link io.mooring.simulated.SimScheduler}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.simulated;

import org.jspecify.annotations.NullMarked;

/**
 * Simulated event loops, clocks and disks, on which the parts of a member run in unit tests and in
 * the simulator.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.simulated;

import org.jspecify.annotations.NullMarked;

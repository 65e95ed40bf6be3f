/**
 * Simulated event loops, clocks and disks, on which the parts of a member run in unit tests and in
 * the simulator. Internal.
 */
@NullMarked
package io.mooring.simulated;

import org.jspecify.annotations.NullMarked;

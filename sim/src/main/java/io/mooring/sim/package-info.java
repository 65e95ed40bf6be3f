/**
 * What the clients of simulations and of tests with real clusters have in common. {@code
 * sim.cluster} builds whole simulated clusters. Internal.
 */
@NullMarked
package io.mooring.sim;

import org.jspecify.annotations.NullMarked;

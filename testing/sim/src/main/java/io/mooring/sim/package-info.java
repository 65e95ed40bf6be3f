/**
 * What the clients of simulations and of tests with real clusters have in common. {@code
 * sim.cluster} builds whole simulated clusters.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.sim;

import org.jspecify.annotations.NullMarked;

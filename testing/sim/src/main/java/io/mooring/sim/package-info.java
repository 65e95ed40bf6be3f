/**
 * The workload's keys and requests, shared by the simulator's clients and by tests against real
 * clusters. Start with {@link io.mooring.sim.KeySpace}. The simulator itself is in {@code
 * sim.cluster}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.sim;

import org.jspecify.annotations.NullMarked;

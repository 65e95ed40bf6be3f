/**
 * The load generator: which requests are sent and when, and how their responses are verified. Start
 * with {@link io.mooring.bench.load.ClientPool} for request mixes, or {@link
 * io.mooring.bench.load.RegistryClients} for registry clients. Each {@link
 * io.mooring.bench.load.Worker} is confined to one event loop, where it records measurements
 * without locks.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.load;

import org.jspecify.annotations.NullMarked;

/**
 * Health checks: the leader probes instances, and writes each status change to the store. Start
 * with {@link io.mooring.health.HealthChecker}.
 *
 * <p>Any client that can register an instance controls where a member connects. Every connection is
 * therefore checked against the {@link io.mooring.health.ProbePolicy}, and no text from a probed
 * server leaves this package.
 *
 * <p>The package runs on the event loop of the {@link io.mooring.health.RegistryVerticle}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.health;

import org.jspecify.annotations.NullMarked;

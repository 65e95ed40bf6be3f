/**
 * Health checks: the leader probes instances, and writes each change of their status.
 *
 * <p>Whoever registers an instance chooses where a member connects. So every connection passes the
 * {@link io.mooring.health.ProbePolicy}, and no text of a probed server leaves this package.
 *
 * <p>It runs on the event loop of the {@link io.mooring.health.RegistryVerticle}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.health;

import org.jspecify.annotations.NullMarked;

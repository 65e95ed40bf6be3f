/**
 * The {@code session} routes, session invalidation, and the release of invalidated sessions' locks.
 * Start with {@code SessionStore}. {@code SessionSweeper}, {@code SessionChecks} and {@code
 * OrphanCollector} are background tasks that run on one member of the cluster.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.session;

import org.jspecify.annotations.NullMarked;

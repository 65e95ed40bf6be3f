/**
 * The routes below {@code session}, and the end of sessions and their locks. One member of the
 * cluster runs {@code SessionSweeper}, {@code SessionChecks} and {@code OrphanCollector}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.session;

import org.jspecify.annotations.NullMarked;

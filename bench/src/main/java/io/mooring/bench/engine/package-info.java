/**
 * Benchmarks of the storage engines, through the storage SPI. JMH measures single operations;
 * {@link io.mooring.bench.engine.EngineSoak} measures sustained writing, device bytes and opening.
 * The build never runs them; README.md lists the commands.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.engine;

import org.jspecify.annotations.NullMarked;

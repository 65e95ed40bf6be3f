/**
 * JMH microbenchmarks of individual storage engine operations, run through the storage SPI. Start
 * with {@link EngineFixture}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.engine;

import org.jspecify.annotations.NullMarked;

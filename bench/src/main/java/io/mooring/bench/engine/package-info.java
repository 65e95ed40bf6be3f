/**
 * JMH benchmarks of single operations of the storage engines, through the storage SPI.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.engine;

import org.jspecify.annotations.NullMarked;

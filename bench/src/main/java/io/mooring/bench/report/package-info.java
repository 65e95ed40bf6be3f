/**
 * Benchmark results, the verdict and the report formats. Nothing here takes measurements, so a
 * report can be rendered from any results. Start with {@link Report}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.report;

import org.jspecify.annotations.NullMarked;

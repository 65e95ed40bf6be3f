/**
 * Text formatting ({@link Text}), shared by all benchmark packages.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.support;

import org.jspecify.annotations.NullMarked;

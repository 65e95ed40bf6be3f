/** Waiting and formatting, for all parts of the benchmark. This package is internal. */
@NullMarked
package io.mooring.bench.support;

import org.jspecify.annotations.NullMarked;

/**
 * What is measured: servers that the benchmark starts in processes of their own, or that run
 * already, and what Linux says about them and the machine.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.target;

import org.jspecify.annotations.NullMarked;

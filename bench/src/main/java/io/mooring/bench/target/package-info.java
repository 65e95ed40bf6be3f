/**
 * The servers being measured, which are either child processes of the benchmark or external
 * servers, and the statistics that Linux reports about them and the machine. Start with {@link
 * Target} and {@link LocalServers}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.target;

import org.jspecify.annotations.NullMarked;

/**
 * The options shared by the workloads of {@code mooring bench}, as picocli mixins, and the code
 * that sets them from a command line. A workload's own options are fields of its class. Start with
 * {@link RawOptions}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.options;

import org.jspecify.annotations.NullMarked;
